using Sched.Store;
using Sched.Tests.StoreVictim;

var folder = args[0];
var kept = Manifest.Read(folder);
using var store = JobStore.Open(
    JobStoreOptions.SmallPreset,
    Path.Combine(folder, "store"),
    kept.FirstOrDefault(),
    reason =>
    {
        Console.WriteLine($"BROKEN {reason}");
        Environment.Exit(70);
    });
var target = new CrashTarget(folder, store, kept);
if (!target.Verify())
{
    return 3;
}

await target.WriteAsync();
return 0;
