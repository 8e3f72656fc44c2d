using Sched.JepsenStyle;
using Sched.JepsenStyle.Demo;
using Sched.JepsenStyle.Durability;
using Sched.JepsenStyle.Gray;
using Sched.JepsenStyle.Guarantees;
using Sched.JepsenStyle.Soak;
using Sched.JepsenStyle.Workers;

const string Usage = """
    jepsen-style: starts real nodes on this machine, breaks them, and checks what their workers saw.

    Demos. Each prints its progress and fails if a guarantee is violated.
      demo [--demo jobs] [--jobs 16000] [--spike 20000]
          A spike, then a steady load and schedules while the leader and a worker are killed.
      demo --demo schedules [--secs 60] [--kills 2] [--copies 5]
          Six kinds of schedules, and leaders killed just after an occurrence.
      demo --demo outage [--jobs 20000]
          Emails fail during an SMTP outage. One bulk operation requeues them while the leader is killed.
      demo --demo restore [--jobs 100000] [--schedules 1000]
          All disks are lost after a backup. After the restore, the resume preview must predict late and repeated jobs.
      demo --demo zombie
          A worker is frozen until its lease expires. Its late writes must be rejected.
      demo --demo dashboard [--port 7073]
          Fills the dashboard with three weeks of shop data. Runs until stopped.
      demo --demo kills [--kills 200] [--workers 20] [--ttl-secs 3]
          Kills workers mid-job. With 100 kills or more, also checks the restart latency.

    Faults.
      durability [--seed 1] [--mode short|long] [--rounds N] [--only KIND,...] [--except KIND,...]
          Corrupt files, kills at chosen steps, lost disks, power cuts and full disks, while jobs run. KIND: steps,
          flip, crash, wiped, hand-over, line, 'power of one', 'power of all', 'disk full', 'large disk full',
          'disk errors', trace, poisoned, 'site loss', spike. Kinds with 'power' and 'full' require root; steps,
          'disk errors' and trace a C compiler.
      gray [--mode short|long] [--only NAME]
          Gray failures that degrade nodes. NAME: 'clock ahead', 'clock behind', addresses, 'frozen disk',
          'paused disks', returning, busy, crowd, loops. crowd runs only in long mode. 'frozen disk', returning and busy
          require root, and 'paused disks' a C compiler.
      guarantees [--seed 1] [--secs 60] [--rounds 1] [--clients DIR] [--dotnet-driver PATH]
          A random workload through every client and an outbox, under kills, suspensions, partitions and dropped
          connections. Each round has a new cluster and the next seed. Requires Python, Node.js and PostgreSQL.
      soak [--minutes 120] [--rate 2000] [--retention-hours 1] [--probe-secs 60] [--out artifacts/soak]
           [--disk limited|local] [--memory-mb 3072]
          A mixed load with kills and a continuous backup, at the rate or half of what a probe sustains, whichever is
          lower. --probe-secs 0 skips the probe. Restores the backup, and checks the history. Requires the same.
          If it lasts at least an hour longer than the retention, as it does by default, it also checks that the nodes
          stop growing. It then limits their disks and memory by default, which requires root and a C compiler.
      soak-check [--out artifacts/soak]
          Repeats the plot and the checks from the files of a finished soak.

    All take --schedd PATH. Demos also take --against PATH, another build to alternate with, and --rounds N.

    Exit codes: 0 success, 1 failure, 2 usage error.
    """;

return await CommandHost.RunAsync("jepsen-style", Usage, args, static (command, words, stop) => command switch
{
    "demo" => DemoCommand.RunAsync(words, stop),
    "durability" => DurabilityCommand.RunAsync(words, stop),
    "gray" => GrayCommand.RunAsync(words, stop),
    "guarantees" => GuaranteesCommand.RunAsync(words, stop),
    "soak" => SoakCommand.RunAsync(words, stop),
    "soak-check" => SoakCommand.CheckAsync(words, stop),
    WorkerProgram.Name => WorkerProgram.RunAsync(words, stop),
    _ => null,
});
