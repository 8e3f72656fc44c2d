using System.Text;
using Sched.Cli.Workers;
using Sched.Tests.Cli;
using Sched.V1;
using Xunit;

namespace Sched.Tests.Fakes;

/// <summary>
/// Simulates a host whose cron reads its crontab at the start of each minute, and a cluster with a worker on that host.
/// The simulated cron and cluster support only every-minute schedules. Records each run and whether cron or Sched
/// started it.
/// </summary>
internal sealed class CronHost
{
    private const string EachMinute = "* * * * * ";

    private readonly FakeScheduleStore _store = new();
    private readonly ImmediateTimeProvider _time = new();
    private readonly Dictionary<string, DateTimeOffset> _paused = new(StringComparer.Ordinal);
    private DateTimeOffset _minute = DateTimeOffset.UnixEpoch;
    private int _lastCall = int.MaxValue;
    private bool _isAfterCall;

    public CronHost() => _time.Moved = RunUntil;

    public string Crontab { get; set; } = "";

    /// <summary>The name of the installed cron package.</summary>
    public string Package { get; set; } = "cronie";

    /// <summary>Each run's command, start minute and initiator.</summary>
    public List<(string Command, int Minute, string By)> Runs { get; } = [];

    public IReadOnlyCollection<Schedule> Schedules => _store.All;

    /// <summary>The total number of calls to the cluster and to crontab.</summary>
    public int Calls { get; private set; }

    /// <summary>
    /// The number of the call that is delayed by 40 s. Has no effect if that call is a crontab write.
    /// </summary>
    public int SlowCall { get; set; }

    /// <summary>If true, writing the crontab fails.</summary>
    public bool IsReadOnly { get; set; }

    /// <summary>Called at the start of each minute, after cron has read its file.</summary>
    public Action AtMinute { get; set; } = static () => { };

    /// <summary>Advances by a full minute, then to the given second of a minute.</summary>
    public void WaitUntil(int second)
    {
        Wait(TimeSpan.FromMinutes(1));
        var now = (int)(_time.GetTimestamp() / TimeSpan.TicksPerSecond % 60);
        Wait(TimeSpan.FromSeconds((second - now + 59) % 60 + 1));
    }

    public void Wait(TimeSpan span) => _time.Advance(span);

    /// <summary>Kills the command at the given call, before or after that call takes effect.</summary>
    public void KillAt(int call, bool isAfterCall) => (_lastCall, _isAfterCall) = (call, isAfterCall);

    /// <summary>Runs <c>schedctl cron ...</c> on this machine.</summary>
    public async Task<Terminal> RunAsync(string line, int exitCode = 0, string command = "cron")
    {
        var terminal = new Terminal { Time = _time, RunProgram = RunProgramAsync };
        terminal.Cluster.Serve = call => Count(() => Serve(call));
        var code = await terminal.RunAsync($"{command} {line}");
        Assert.True(code == exitCode, $"{code}: {terminal.Out}{terminal.Error}");
        return terminal;
    }

    private T Count<T>(Func<T> call, bool isWrite = false)
    {
        Calls++;
        Assert.True(Calls < _lastCall || (Calls == _lastCall && _isAfterCall), "Killed.");
        if (Calls == SlowCall && !isWrite)
        {
            Wait(TimeSpan.FromSeconds(40));
        }

        var answer = call();
        Assert.True(Calls < _lastCall, "Killed.");
        return answer;
    }

    private object Serve(FakeCall call)
    {
        switch (call.Method)
        {
            case "ListWorkers":
                return new ListWorkersResponse { Workers = { new Worker { Name = "cron" } } };
            case "PauseSchedules":
                foreach (var name in call.Request<ChangeSchedulesRequest>().Names)
                {
                    _paused.TryAdd(name, _time.GetUtcNow());
                }

                break;
            case "ResumeSchedules":
                var resumed = call.Request<ChangeSchedulesRequest>().Names;
                foreach (var schedule in _store.All.Where(schedule => resumed.Contains(schedule.Spec.Name)))
                {
                    CatchUp(schedule);
                }

                break;
            default:
                break;
        }

        return _store.Serve(call);
    }

    // After a resume, fires the current minute's occurrence if the pause suppressed it and it is at most a minute late.
    private void CatchUp(Schedule schedule)
    {
        if (_paused.Remove(schedule.Spec.Name, out var since) && since < _minute
            && _time.GetUtcNow() - _minute <= TimeSpan.FromMinutes(1))
        {
            Fire(schedule);
        }
    }

    private Task<ProcessResult> RunProgramAsync(IReadOnlyList<string> command, ReadOnlyMemory<byte> input) =>
        Task.FromResult(Count(() =>
        {
            if (command[0] == "dpkg-query" || command[^1] == "-V")
            {
                var output = (command[0], Package) switch
                {
                    ("crontab", "cronie") => "cronie 1.7.2\n",
                    ("dpkg-query", "cron") => "installed",
                    _ => "",
                };
                return new ProcessResult(output.Length > 0 ? 0 : 1, Encoding.UTF8.GetBytes(output), []);
            }

            Assert.Equal("crontab", command[0]);
            if (command[^1] == "-" && IsReadOnly)
            {
                return new ProcessResult(1, [], "You are not allowed to use this program.\n"u8.ToArray());
            }

            if (command[^1] == "-")
            {
                Crontab = Encoding.UTF8.GetString(input.Span);
            }

            return Crontab.Length > 0
                ? new ProcessResult(0, Encoding.UTF8.GetBytes(Crontab), [])
                : new ProcessResult(1, [], "no crontab for anna\n"u8.ToArray());
        }, isWrite: command[^1] == "-"));

    private void RunUntil(DateTimeOffset now)
    {
        while (_minute.AddMinutes(1) <= now)
        {
            _minute = _minute.AddMinutes(1);
            var crontab = Crontab;
            AtMinute();
            Runs.AddRange(crontab.Split('\n').Select(static line => line.Trim())
                .Where(static line => line.StartsWith(EachMinute, StringComparison.Ordinal))
                .Select(line => (line[EachMinute.Length..].Trim(), MinuteNumber, "cron")));
            foreach (var schedule in _store.All.Where(static schedule => schedule.State == ScheduleState.Active))
            {
                Fire(schedule);
            }
        }
    }

    private int MinuteNumber => (int)(_minute.ToUnixTimeSeconds() / 60);

    private void Fire(Schedule schedule)
    {
        if (schedule.Spec.Times.Start.ToDateTimeOffset() <= _minute)
        {
            Runs.Add((schedule.Spec.Job.Payload.ToStringUtf8().Split('"')[7], MinuteNumber, "Sched"));
        }
    }
}
