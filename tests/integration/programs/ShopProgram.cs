using Sched.Tests.Nodes;

namespace Sched.Tests.Integration.Programs;

/// <summary>The sample application in docs/samples/shop.</summary>
internal static class ShopProgram
{
    /// <summary>
    /// Starts the shop on a free port, with a request timeout of a minute. On a busy machine, the JIT compiler alone
    /// can delay a new process's first request beyond the default of 5 s.
    /// </summary>
    public static RunningProgram Start(string[] arguments, params (string Name, string? Value)[] environment) => new(
        Checkout.Shop,
        ["--urls", "http://127.0.0.1:0", "--Sched:Timeout", "00:01:00", .. arguments],
        environment: environment);
}
