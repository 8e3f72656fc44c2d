using System.Runtime.InteropServices;
using Sched.Cli;
using Sched.Cli.Workers;
using Sched.Platform;

if (ContainerInit.IsNeeded(args))
{
    return ContainerInit.Run(args);
}

HostSystem.Current.UseUtf8Output();

// The first Ctrl-C, SIGTERM or SIGHUP starts a graceful shutdown, the second aborts work still in progress, and the
// third kills the process.
using var stop = new CancellationTokenSource();
using var hurry = new CancellationTokenSource();
void Stop(PosixSignalContext context)
{
    context.Cancel = !hurry.IsCancellationRequested;
    (stop.IsCancellationRequested ? hurry : stop).Cancel();
}

using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Stop);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Stop);
using var hangup = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Stop);

return await Application.RunAsync(args, CliEnvironment.OfProcess(hurry.Token), stop.Token);
