using System.Text;
using Google.Protobuf;
using Sched.V1;
using Sched.Wire.Api;
using Xunit;

namespace Sched.Tests.Unit.Api;

public sealed class StateStepsTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData(
        """{"steps":[["ü","done",{"a": 1.50}],["b","lost",9],["c","started","7"],["d","waiting"]]}""",
        """ü StepFinished {"a": 1.50}|c StepStarted "7"|d StepWaiting """)]
    [InlineData("""{"done":["a"],"step":"b","cursor":[7]}""", "a StepFinished |b StepStarted [7]")]
    [InlineData("""{"done":["a"],"step":"b","cursor":null,"waiting":true}""", "a StepFinished |b StepWaiting ")]
    [InlineData("""{"done":["a"],"step":"b"}""", "a StepFinished ")]
    public void The_steps_of_both_release_candidates_are_read_with_their_exact_values(string state, string steps) =>
        Assert.Equal(
            steps,
            string.Join('|', Parse(state)!.Select(step => $"{step.Name} {step.State} {step.Value.ToStringUtf8()}")));

    [Theory]
    [InlineData("row 7")]
    [InlineData("[]")]
    [InlineData("""{"row":7}""")]
    [InlineData("""{"steps":7}""")]
    [InlineData("""{"steps":[["a"]]}""")]
    [InlineData("""{"steps":[[7,"done"]]}""")]
    [InlineData("""{"steps":[["a","new"]]}""")]
    [InlineData("""{"steps":[["a","done"]""")]
    public void Other_state_is_raw(string state) => Assert.Null(Parse(state));

    [Fact]
    public void A_step_keeps_its_place_and_only_the_last_step_to_wait_is_waiting()
    {
        var steps = Parse("""{"steps":[["é","started",1],["b","waiting",2]]}""")!;
        var step = new Step { Name = "é", State = StepState.StepWaiting, Value = ByteString.CopyFromUtf8("[3]") };

        Assert.Equal(
            """{"steps":[["é","waiting",[3]],["b","started",2]]}""",
            Encoding.UTF8.GetString(StateSteps.Write(steps, step).Span));
    }

    private static List<Step>? Parse(string state) => StateSteps.Parse(Encoding.UTF8.GetBytes(state));
}
