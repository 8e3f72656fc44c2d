using System.Text;
using Sched.Server.Jobs;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Server;

public sealed class StepParserTests
{
    [Fact]
    public void Steps_keep_their_order_regardless_of_their_data()
    {
        var deep = new string('[', 1_000) + new string(']', 1_000);

        var steps = Parse($$"""{"steps":[["ü","done",{{deep}}],["b","lost",9],["c","waiting"],["a","started",{}]]}""");

        Assert.Equal(
            [
                ("ü", StepState.StepFinished), ("b", StepState.StepValueLost), ("c", StepState.StepWaiting),
                ("a", StepState.StepStarted),
            ],
            steps.Select(static step => (step.Name, step.State)));
    }

    [Theory]
    [InlineData("")]
    [InlineData("17")]
    [InlineData("""{"steps":""")]
    [InlineData("""{"steps":3}""")]
    [InlineData("""{"steps":["a"]}""")]
    [InlineData("""{"steps":[["a"]]}""")]
    [InlineData("""{"steps":[[1,"done"]]}""")]
    [InlineData("""{"steps":[["\ud800","done"]]}""")]
    [InlineData("""{"steps":[["a","done"],["b","raw"]]}""")]
    public void A_raw_state_has_no_steps(string state) => Assert.Empty(Parse(state));

    private static List<JobStep> Parse(string state) => StepParser.Parse(Encoding.UTF8.GetBytes(state));
}
