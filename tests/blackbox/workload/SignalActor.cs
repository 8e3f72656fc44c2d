using Google.Protobuf;
using Sched.V1;

namespace Sched.Tests.BlackBox;

/// <summary>Submits jobs that sleep and wait for a signal, for which senders and the timeout race.</summary>
internal sealed class SignalActor(Application app, JobGenerator generator)
{
    private const int HourMs = 3_600_000;

    private readonly FamilyGenerator _families = new(app);
    private long _lastValue;

    public async Task RunAsync()
    {
        for (; app.IsBusy; await app.PauseAsync(100, 1_000))
        {
            var wait = new Stage(app.OneIn(3) ? HourMs : app.Random.Next(3_000)) { AwaitsSignal = true };
            var sleep = new Stage(app.Random.Next(3_000)) { Sleeps = true };
            Stage[] stages = [_families.NewStep(), wait, app.OneIn(2) ? sleep : _families.NewStep()];
            app.Random.Shuffle(stages);
            var script = _families.NewScript(stages) with { Padding = new string('x', app.PickPadding()) };
            var job = new JobSpec(generator.NewBasic(Queues.Plain))
            {
                Id = app.NewName("job-"),
                Payload = script.ToPayload(),
            };
            await app.RetryAsync(new SubmitJobsRequest { Jobs = { job } });
            var name = Stage.NameOf(Array.IndexOf(stages, wait));
            await Task.WhenAll([.. Enumerable.Range(0, app.Random.Next(1, 3)).Select(_ => SendAsync(job.Id, name))]);
        }
    }

    private async Task SendAsync(string id, string name)
    {
        var value = ByteString.CopyFromUtf8($"\"{PaddedNumber.Format(++_lastValue, app.PickPadding())}\"");
        for (var copies = app.Random.Next(1, 3); copies > 0; copies--)
        {
            await app.PauseAsync(0, 3_000);
            await app.CallAsync(new SignalJobRequest { Id = id, Name = name, Value = value });
        }
    }
}
