using Sched.Hosting;
using Sched.Sdk;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddScoped<IMailer, Mailer>();
builder.AddSched(sched => sched.AllowMethodCalls<IMailer>());

var app = builder.Build();
app.MapPost("/orders", (Order order, IJobClient jobs) =>
    jobs.EnqueueAsync<IMailer>(mailer => mailer.ThankAsync(order, default)));
app.MapPost("/trials", (string mail, IJobClient jobs) =>
    jobs.ScheduleAsync<IMailer>(mailer => mailer.EndTrialAsync(mail, default), TimeSpan.FromDays(30)));
app.Run();

[Cron("30 2 * * *", "Europe/Berlin")]
internal sealed class NightlyReport(IMailer mailer) : IJob
{
    public Task RunAsync(JobContext job, CancellationToken cancellationToken) =>
        mailer.ReportAsync("boss@example.org", cancellationToken);
}

internal sealed record Order(int Number, string Mail);

internal interface IMailer
{
    Task ThankAsync(Order order, CancellationToken cancellationToken);

    Task EndTrialAsync(string mail, CancellationToken cancellationToken);

    Task ReportAsync(string mail, CancellationToken cancellationToken);
}

/// <summary>Stands for a mail server.</summary>
internal sealed class Mailer : IMailer
{
    public Task ThankAsync(Order order, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync($"To {order.Mail}: Thank you for order {order.Number}.");

    public Task EndTrialAsync(string mail, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync($"To {mail}: Your trial ends tomorrow.");

    public Task ReportAsync(string mail, CancellationToken cancellationToken) =>
        Console.Out.WriteLineAsync($"To {mail}: The nightly report.");
}
