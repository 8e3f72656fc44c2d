using Sched.Hosting;
using Sched.Sdk;

internal sealed record Digest(string To);

internal sealed class Digests(Gateway gateway) : IJob<Digest>
{
    public static async Task<Guid> SaveUserAsync(User user, Db db, IJobClient jobs)
    {
        db.Users.Update(user); // Adds a user without an ID, and assigns one.
        if (user.Zone is null)
        {
            jobs.In(db).DeleteSchedule($"digest-{user.Id}");
        }
        else
        {
            var times = ScheduleTimes.Daily(new TimeOnly(8, 0), user.Zone);
            jobs.In(db).PutSchedule($"digest-{user.Id}", times, new Digest(user.Mail));
        }

        await db.SaveChangesAsync();
        return user.Id;
    }

    public Task RunAsync(Digest message, JobContext job, CancellationToken cancellationToken) =>
        gateway.CallAsync("mail", $"digest of {job.ScheduledFireTime:yyyy-MM-dd} to {message.To}");
}
