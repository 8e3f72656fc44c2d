using OpenTelemetry.Trace;
using Sched.Hosting;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddSqlite<Db>($"Data Source={builder.Configuration["Database"] ?? "saas.db"}").AddSchedOutbox<Db>();
builder.Services.AddHttpContextAccessor().AddScoped<Tenant>().AddScoped<Gateway>().AddSingleton(Console.Out);
builder.Services.AddOpenTelemetry().WithTracing(t => t.AddSource("Microsoft.AspNetCore", "Sched").AddOtlpExporter());
builder.AddSched(Tenants.Configure);

var app = builder.Build();
using var scope = app.Services.CreateScope();
await scope.ServiceProvider.GetRequiredService<Db>().Database.EnsureCreatedAsync();

app.MapHealthChecks("/health");
app.MapSched("/jobs");
app.MapPost("/users", Digests.SaveUserAsync);
app.MapPost("/users/{user}/cart", Reminders.SetAsync);
app.MapDelete("/users/{user}/cart", Reminders.CancelAsync);
app.MapPost("/crm/sync", Tenants.SyncAsync);
app.MapPost("/imports", Imports.UploadAsync);
app.MapGet("/imports/{name}", Imports.Watch);
app.MapPost("/orders", Orders.PlaceAsync);
app.MapPost("/webhooks/paid/{order}", Orders.PaidAsync);
app.MapPost("/documents", Documents.UploadAsync);
app.MapPost("/quotes/{id}", Quotes.PriceAsync);
app.MapPost("/quotes/{id}/progress", Quotes.WatchAsync);
await app.RunAsync();
