using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Sched.Engine.Applier;
using Sched.Server.Platform;
using Sched.Server.Storage;
using Sched.Wire.Format;

/// <summary>
/// Injects faults that a test cannot cause from outside the process. .NET loads this assembly first if it is listed in
/// DOTNET_STARTUP_HOOKS, so the product needs no code for it.
/// </summary>
internal static class StartupHook
{
    private const PosixSignal User2 = (PosixSignal)12;

    public static void Initialize()
    {
        if (Environment.GetEnvironmentVariable("SCHED_TEST_POISON") is { } once)
        {
            Poison(once);
        }

        if (Environment.GetEnvironmentVariable("SCHED_TEST_CLOCK") is { } file)
        {
            ShiftClock(file);
        }

        if (Environment.GetEnvironmentVariable("SCHED_TEST_SKIP_HOURS") is { } hours)
        {
            SkipOnSignal(TimeSpan.FromHours(int.Parse(hours, CultureInfo.InvariantCulture)));
        }

        if (Environment.GetEnvironmentVariable("SCHED_TEST_SHARE_SEGMENTS") is not null)
        {
            ShareAllSegments();
        }

        if (Environment.GetEnvironmentVariable("SCHED_TEST_REWRITE_BYTES") is { } bytes)
        {
            RewriteStoreEvery(long.Parse(bytes, CultureInfo.InvariantCulture));
        }

        if (Environment.GetEnvironmentVariable("SCHED_TEST_SLOW_MAIL") is not null)
        {
            Console.SetOut(new SlowMail(Console.Out));
        }
    }

    private static void ShareAllSegments() => StorageTestHooks.MinSharedSegmentBytes = 0;

    private static void RewriteStoreEvery(long bytes) => StorageTestHooks.BytesBeforeRewrite = bytes;

    // Offsets the wall clock by the number of seconds in a file, which the test can change while the node runs.
    private static void ShiftClock(string file) => BootTimeProvider.TestWallClockOffset = () =>
        TimeSpan.FromSeconds(double.Parse(File.ReadAllText(file), CultureInfo.InvariantCulture));

    // Advances both clocks on SIGUSR2, as if the machine had been suspended. Retention ignores the wall clock.
    private static void SkipOnSignal(TimeSpan time) => AppContext.SetData(
        nameof(SkipOnSignal),
        PosixSignalRegistration.Create(User2, signal =>
        {
            signal.Cancel = true;
            BootTimeProvider.UptimeOffsetNs = (long)time.TotalNanoseconds;
            BootTimeProvider.TestWallClockOffset = () => time;
        }));

    /// <summary>
    /// Makes the engine throw when it stores a <c>poison</c> job, finishes a <c>poisoned-end</c> job, or stores a
    /// <c>poisoned-run</c> schedule run. The last case is a command that the leader itself proposes. Tests simulate a
    /// build that fixes the bug by starting the process without this hook.
    /// </summary>
    /// <param name="once">
    /// Either <c>always</c>, or the path of a marker file. With a path, the node fails only while that file does not
    /// exist, which simulates a transient memory fault.
    /// </param>
    private static void Poison(string once)
    {
        TestHooks.BuildIdOverride = "poisoned";
        var poisonedEnds = new HashSet<long>();
        TestHooks.BeforePutJob = job =>
        {
            // The record of a schedule's pause, resume or deletion has no body.
            var type = job.Spec.Body.IsEmpty ? "" : JobBody.Read(job.Spec.Body).Type;
            if (type == "poisoned-end")
            {
                poisonedEnds.Add(job.Seq);
            }

            FailIf(type == "poison" || (type == "poisoned-run" && job.Occurrence is not null));
        };
        TestHooks.BeforePutOutcome = end => FailIf(poisonedEnds.Contains(end.Seq));

        void FailIf(bool isPoisoned)
        {
            if (!isPoisoned || File.Exists(once))
            {
                return;
            }

            if (once != "always")
            {
                File.WriteAllText(once, "");
            }

            throw new InvalidOperationException("This job is poisoned.");
        }
    }

    /// <summary>
    /// Makes each email of the sample shop take a second, by delaying the line that the shop prints for it.
    /// </summary>
    private sealed class SlowMail(TextWriter output) : TextWriter
    {
        public override Encoding Encoding => output.Encoding;

        public override void Write(char value) => output.Write(value);

        public override void Write(string? value) => output.Write(value);

        public override void WriteLine(ReadOnlySpan<char> mail)
        {
            var time = TimeProvider.System;
            Task.Delay(TimeSpan.FromSeconds(1), time).Wait();
            output.WriteLine(mail);
        }
    }
}
