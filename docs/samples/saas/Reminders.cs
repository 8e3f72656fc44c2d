using Sched.Hosting;
using Sched.Sdk;

internal sealed record Reminder(Guid User);

internal sealed class Reminders(Gateway gateway) : IJob<Reminder>
{
    public static async Task SetAsync(Guid user, Db db, IJobClient jobs)
    {
        jobs.In(db).Set($"reminder-{user}", new Reminder(user), after: TimeSpan.FromDays(3));
        await db.SaveChangesAsync();
    }

    public static async Task CancelAsync(Guid user, Db db, IJobClient jobs)
    {
        jobs.In(db).Cancel($"reminder-{user}");
        await db.SaveChangesAsync();
    }

    public Task RunAsync(Reminder message, JobContext job, CancellationToken cancellationToken) =>
        gateway.CallAsync("mail", $"reminder for {message.User}");
}
