using Microsoft.EntityFrameworkCore;
using Sched.Hosting;
using Sched.Sdk;

var builder = WebApplication.CreateBuilder(args);
var file = builder.Configuration["Database"] ?? "shop.db";
builder.Services.AddDbContext<Shop>(database => database.UseSqlite($"Data Source={file}"));
builder.Services.AddSchedOutbox<Shop>();
builder.AddSched();

var app = builder.Build();
using (var scope = app.Services.CreateScope())
{
    scope.ServiceProvider.GetRequiredService<Shop>().Database.EnsureCreated();
}

app.MapHealthChecks("/health");
app.MapPost("/orders", async (Order order, Shop shop, IJobClient jobs) =>
{
    shop.Orders.Add(order);
    var job = jobs.In(shop).Enqueue(new OrderPlaced(order.Id, order.Mail));
    await shop.SaveChangesAsync();
    return job.Id;
});
app.Run();

internal sealed record OrderPlaced(Guid Order, string Mail);

internal sealed class SendConfirmation : IJob<OrderPlaced>
{
    public Task RunAsync(OrderPlaced message, JobContext job, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync($"To {message.Mail}: Thank you for order {message.Order}.");
}

internal sealed class Order
{
    public Guid Id { get; set; }

    public required string Mail { get; set; }
}

internal sealed class Shop(DbContextOptions<Shop> options) : DbContext(options)
{
    public DbSet<Order> Orders => Set<Order>();
}
