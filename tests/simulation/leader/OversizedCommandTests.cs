using Sched.Engine;
using Sched.Leader;
using Sched.Server.Requests;
using Sched.Wire.Format;
using Xunit;

namespace Sched.Tests.Simulation.Leader;

public sealed class OversizedCommandTests
{
    [Fact]
    public void A_command_that_is_larger_than_a_log_entry_is_an_invalid_request()
    {
        using var leader = new FaultFreeLeader();
        var key = new AlertKey("default", new string('x', EntryWriter.MaxEnlargedBytes), "");

        var error = Assert.Throws<CommandTooLargeException>(
            () => leader.Run(() => leader.Runtime.ProposeAsync("test", new SilenceAlert(key, IsSilenced: true))));

        Assert.Equal(V1.ErrorReason.InvalidField, ErrorTranslator.ToApiError(error)?.Reason);
    }
}
