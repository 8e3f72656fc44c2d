using Sched.Hosting;
using Sched.Sdk;

internal sealed record Reminder(Guid User);

internal sealed class Reminders(Gateway gateway) : IJob<Reminder>
{
    public static async Task SetAsync(Guid user, Db db, IJobClient jobs)
    {
        jobs.In(db).SetByUniqueKey($"reminder-{user}", new Reminder(user), new() { Delay = TimeSpan.FromDays(3) });
        await db.SaveChangesAsync();
    }

    public static async Task CancelAsync(Guid user, Db db, IJobClient jobs)
    {
        jobs.In(db).CancelByUniqueKey($"reminder-{user}");
        await db.SaveChangesAsync();
    }

    public Task RunAsync(Reminder message, JobContext job, CancellationToken cancellationToken) =>
        gateway.CallAsync("mail", $"reminder for {message.User}");
}
