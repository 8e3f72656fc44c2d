using Microsoft.EntityFrameworkCore;
using Sched.Hosting;
using Sched.Sdk;

internal sealed record Confirm(string To);
internal sealed record Charge(Guid Order);
internal sealed record Settle(Guid Order, string Status);

internal sealed class Orders(Db db, Gateway gateway) : IJob<Confirm>, IJob<Charge>, IJob<Settle>
{
    public static async Task<Guid> PlaceAsync(string mail, Db db, IJobClient jobs)
    {
        var order = db.Orders.Add(new Order(Guid.NewGuid(), "unpaid")).Entity.Id;
        jobs.In(db).Enqueue(new Confirm(mail));
        jobs.In(db).Enqueue(new Charge(order));
        jobs.In(db).SetByUniqueKey(
            $"payment-{order}", new Settle(order, "expired"), new() { Delay = TimeSpan.FromHours(24) });
        await db.SaveChangesAsync();
        return order;
    }

    public static async Task PaidAsync(Guid order, Db db, IJobClient jobs)
    {
        jobs.In(db).SetByUniqueKey($"payment-{order}", new Settle(order, "shipped"));
        await db.SaveChangesAsync();
    }

    public Task RunAsync(Confirm message, JobContext job, CancellationToken cancellationToken) =>
        gateway.CallAsync("mail", $"confirmation to {message.To}");

    public Task RunAsync(Charge message, JobContext job, CancellationToken cancellationToken) =>
        gateway.CallAsync("payments", $"charge {message.Order} with idempotency key {job.ExecutionId}");

    public Task RunAsync(Settle message, JobContext job, CancellationToken cancellationToken) => db.Orders
        .Where(order => order.Id == message.Order && order.Status == "unpaid")
        .ExecuteUpdateAsync(update => update.SetProperty(order => order.Status, message.Status), cancellationToken);
}
