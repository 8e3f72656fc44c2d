using Sched.ClusterBench;
using Sched.JepsenStyle;
using Sched.JepsenStyle.Workers;

const string Usage = """
    cluster-bench: starts real nodes on this machine and measures them.

    Benchmarks. Each prints JSON and fails if it exceeds its budget.
      compare [--systems A,B] [--rows A,B] [--rounds 3] [--secs 2] [--size full|smoke] [--baseline DIR] [--chart FILE]
          Compares Sched with other schedulers, or with the build in DIR (instead of --against). Prints Markdown.
          Systems: sched, hangfire, quartz, bullmq, redis, postgresql, etcd. Rows: cold, submit, rpc, serial, batch,
          light, steady, sustained, spike, schedules, failover, and on request latency and many-schedules.
          See docs/concepts/benchmarks.md.
      submits [--clients 64] [--block 1] [--secs 10] [--to leader|follower] [FAIRNESS]
          Also takes [--warm-secs 4], and [--due-spread-secs 0] for random due times.
      changes [--jobs 400000] [--clients 64] [--secs 6] [--operations A,B] [--disk local|limited] [--coalesce 1]
          Changes of single waiting jobs. Operations: cancel, reschedule, set-by-key, cancel-by-key.
          Each first runs for [--warm-secs 8].
      due [--jobs 100000] [--rate 0] [--flood 0] [FAIRNESS] [WORKERS]
          Jobs due at the same time, or at --rate per second, with --flood background submits per second.
      spike [--jobs 1000000] [--with ids|batch] [--settle-secs 60] [FAIRNESS] [WORKERS]
          CPU time per job of a spike on the leader, the followers and the client, and the leader's memory.
      top-of-the-hour [--jobs 10000000] [--memory-mb 2048] [--spikes scattered,control,failover] [--gap-mins 1]
                      [WORKERS, with --lead-secs 600 and --limit-secs 900]
          Spikes whose jobs lie all over a cold store, on three nodes with limited disks. Requires root.
      sustained [--rate 10000] [--secs 60] [--window-secs 10] [--keys 0] [--due-within-secs 0] [--backup 0|1]
          Submits and runs --rate jobs per second on new nodes: cold start, warm latency and cost per job.
      failover [--times 10]                 time from killing the leader to the first acknowledged submit
      startup [--times 10]                  time from restarting three nodes to the first acknowledged submit
      idle [--minutes 10]                   resource usage of three idle nodes
      fleet [--workers 2000] [--secs 60]    overhead of idle workers
      tenants [--jobs 200] [--ready 100000] one tenant's latency during another tenant's spike
      isolation [--secs 5] [--rpcs A,B] [--nodes 3]
          One tenant's start latency while another tenant floods each RPC for --secs.
      keys [--keys 100000] [--overrides KEYS/10] [--starts 1000000] [--part shares|limits]
          Each weight's share of the starts, the CPU cost of weights, and per-key limits through leader kills.
      hold [--schedules 1000000]            memory per schedule
      schedules [--schedules 1000000] [WORKERS]
          Cron schedules with one fire time: their starts, then the dashboard, the forecast, a failover and a restart.
      dashboard [--jobs 1000000] [--keys 100000] [--schedules 10000]
          Response times of the dashboard's views and tabs, three requests each.
      year [--days 365]                     soak test with daily restarts, clock skew and address changes
      waiting [--jobs 100000000] [--fill-mins 60] [--spike 1000000]
          One node's memory, disk, restart time and throughput, empty and with a backlog.
      backlog [--jobs 100000000] [--keys 0] [--payload-bytes 20] [--rate 10000] [--steady-secs 120] [--settle-secs 20]
              [--memory-mb 6500] [--phases steady,failover,spike]
          A constant load on three nodes with a backlog and limited disks. Requires root, unless --memory-mb is 0,
          which removes all limits. Further phases: replacement, rewrite, restore.
    FAIRNESS: [--keys 0] [--key-order round-robin|grouped]
    WORKERS: [--lead-secs 10] [--workers 3] [--slots 16] [--prefetch N] [--limit-secs 120]

    All take --schedd PATH, --against PATH (another build to alternate with) and --rounds N. 'submits' and 'due'
    take --endpoints HOST:PORT,... to load a running cluster.

    Exit codes: 0 success, 1 failure, 2 usage error.
    """;

// Worker processes are started from this executable.
return await CommandHost.RunAsync("cluster-bench", Usage, args, static (command, words, stop) =>
    command == WorkerProgram.Name ? WorkerProgram.RunAsync(words, stop) : BenchCommand.TryRun(command, words, stop));
