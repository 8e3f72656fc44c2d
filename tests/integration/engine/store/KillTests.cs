using System.Globalization;
using Sched.Tests.Integration.Raft;
using Xunit;

namespace Sched.Tests.Integration.Store;

/// <summary>
/// Kills a process at random moments while it writes, checkpoints or opens its store. After each restart, the process
/// verifies all records against the model. <c>SCHED_STORE_ROUNDS</c> sets the number of rounds.
/// </summary>
public sealed class KillTests : IDisposable
{
    private const int RoundsDefault = 6;
    private const int MaxRunMs = 1_200;
    private const int MaxOpeningMs = 400;

    private readonly TestDirectory _directory = new();

    private static int Rounds =>
        int.TryParse(
            Environment.GetEnvironmentVariable("SCHED_STORE_ROUNDS"), CultureInfo.InvariantCulture, out var rounds)
            ? rounds
            : RoundsDefault;

    public void Dispose() => _directory.Dispose();

    [Fact]
    public async Task A_process_killed_at_any_time_loses_nothing()
    {
        var random = new Random();
        for (var round = 0; round < Rounds; round++)
        {
            using var victim = new CrashTargetProcess(_directory.Path);
            if (round % 3 == 2)
            {
                // Kill the process while it opens the store, or just after.
                await Eventually.PassesAsync(TimeSpan.FromMilliseconds(random.Next(MaxOpeningMs)));
            }
            else
            {
                await victim.VerifiedAsync();
                await (round == 0 ? victim.CheckpointedAsync() : Task.CompletedTask);
                await Eventually.PassesAsync(TimeSpan.FromMilliseconds(random.Next(MaxRunMs)));
            }

            Assert.Empty(await victim.KillAsync());
        }

        using var last = new CrashTargetProcess(_directory.Path);
        Assert.True(await last.VerifiedAsync() > 0);
    }
}
