using Sched.Hosting;
using Sched.Sdk;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSingleton(new Mailer(Console.Out));
builder.AddSched();

var app = builder.Build();
app.MapHealthChecks("/health");
app.MapPost("/orders", async (OrderPlaced order, IJobClient jobs) => (await jobs.EnqueueAsync(order)).Id);
app.Run();

internal sealed record OrderPlaced(int Order, string Mail);

internal sealed class SendConfirmation(Mailer mail) : IJob<OrderPlaced>
{
    public Task RunAsync(OrderPlaced message, JobContext job, CancellationToken cancellationToken) =>
        mail.SendAsync(message.Mail, $"Thank you for order {message.Order}.", cancellationToken);
}

[Cron("30 2 * * *", "Europe/Berlin", LateAfter = "2h")]
internal sealed class NightlyReport(Mailer mail) : IJob
{
    public Task RunAsync(JobContext job, CancellationToken cancellationToken) =>
        mail.SendAsync("boss@example.org", $"The report of {job.ScheduledFireTime:yyyy-MM-dd}.", cancellationToken);
}

/// <summary>Stands in for a mail server.</summary>
internal sealed class Mailer(TextWriter outbox)
{
    public Task SendAsync(string to, string text, CancellationToken cancellationToken) =>
        outbox.WriteLineAsync($"To {to}: {text}".AsMemory(), cancellationToken);
}
