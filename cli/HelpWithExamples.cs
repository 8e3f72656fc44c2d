using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Sched.Cli;

/// <summary>The generated help, followed by examples and exit codes.</summary>
internal sealed class HelpWithExamples(HelpAction inner) : SynchronousCommandLineAction
{
    private static readonly Dictionary<string, string> Examples = new(StringComparer.Ordinal)
    {
        ["token create"] = """
              (umask 077; schedctl token create shop-web --role app --namespace shop --expires 365d >shop.token)
              schedctl token create ci --role submit --role command --namespace builds
              schedctl token create mailers --role work --namespace shop --queue mail
              schedctl token create dashboard --role read --all-namespaces
              schedctl token create anna --role admin                       # as root on a node
            """,
        ["login"] = """
              schedctl login https://sched.example.org:7070
              schedctl login https://sched.example.org:7070 --namespace shop < shop.token

            Scripts need no login: they set SCHED_ENDPOINTS, and SCHED_TOKEN_FILE or SCHED_TOKEN.
            """,
        ["outbox relay"] = """
              export SCHED_OUTBOX_DATABASE=postgresql://shop@db.example.org/shop?sslmode=verify-full
              schedctl outbox install
              schedctl outbox relay --namespace shop

            The password comes from the URL, PGPASSWORD or PGPASSFILE. Use the application's own API token.
            """,
        ["job submit"] = """
              schedctl job submit --type send-mail --queue mail --payload 'hello' --due +5m
              schedctl job submit --type report --id report-2031-07 --due 2031-07-01T06:00:00Z
              schedctl job submit --type bill --unique-key order-17 --delivery at-most-once --on-dead tell-accounting
              schedctl job submit --type sync --retry-delays 1s,10s,1m --run-timeout 10m --start-deadline 1h
              schedctl job submit --type publish --after render-17 --after-batch images-17
              schedctl job submit --from jobs.jsonl
              seq 1000 | sed 's/.*/{"type":"t","payload":"&"}/' | schedctl job submit --from -

            With --from each line is a JSON object. Only "type" is required:
              {"type":"t","id":"a","queue":"q","key":"k","due":"+30s","priority":3,"payload":"text",
               "headers":{"h":"v"},"labels":{"l":"v"},"delivery":"AT_MOST_ONCE","run_timeout":"10m",
               "start_deadline":"1h",
               "retry":{"max_attempts":9,"backoff":"2s","backoff_max":"10m","delays":["1s","1m"],"max_age":"1d"},
               "on_success":"TYPE","on_dead":{"type":"t","queue":"q","payload":"text","content_type":"text/plain"},
               "after":{"jobs":["b"],"batches":["c"],"on_failure":"CANCEL"},
               "unique":{"key":"order-17","scope":"WHILE_PENDING","on_conflict":"RETURN_EXISTING"}}
              You can use "delay":"30s" instead of "due", and "payload_base64" instead of "payload".
              Lines with an ID can be resubmitted safely.
              Children in the output of 'job list' are not submitted, because their parent submits its own.

            --on-success and --on-dead take a type, or a JSON object like on_dead above.
            Without --max-attempts, --backoff, --retry-delays and --max-age the job follows its queue's retry policy.
            """,
        ["job get"] = """
              schedctl job get report-2031-07 --output json
              schedctl job get --unique-key reminder-42
              schedctl job get report-2031-07 --wait --timeout 10m && echo done
              schedctl job get report-2031-07 --wait --attempts 1          # returns if the first attempt fails
            """,
        ["job list"] = """
              schedctl job list --failed --since 1h
              schedctl job list --queue mail --state ready
              schedctl job list --queue mail --limit none -o json          # an export
              schedctl job list --parent import-17 --failed                # its children, and theirs
              schedctl job list --text rejected --since 02:10Z --until 02:30Z
              schedctl job list --finished --label customer=17 --limit 1000 --output json
            """,
        ["job log"] = """
              schedctl job log report-2031-07
              schedctl job log report-2031-07 --follow                     # stream new output
              schedctl job log report-2031-07 --attempt 1

            For long output, the first and last 64 KiB are kept.
            """,
        ["job save"] = """
              schedctl job save 4200 --step import || exit
              jq -c . cursor.json | schedctl job save - || exit

            Later attempts find the state in $SCHED_STATE_FILE, and the step in $SCHED_STEP. The work since the last
            save runs again. The worker makes the save, so this command needs no API token.
            """,
        ["job signal"] = """
              schedctl job signal order-17 approval '{"by": "anna"}'
              schedctl job signal order-17 paid                            # the handler gets true

            The job keeps the signal until its handler waits for it. The first signal with a name wins.
            """,
        ["schedule log"] = """
              schedctl schedule log backup
              schedctl schedule log table orders --follow                  # find the schedule by keywords
            """,
        ["job errors"] = """
              schedctl job errors                                          # what failed
              schedctl job errors --since 1h --queue mail
              schedctl job list --error 5f0c2a7e                           # the jobs with this error
              schedctl job requeue --error 5f0c2a7e --spread-over 10m      # run them again
            """,
        ["job types"] = "  schedctl job types; schedctl job types --window 15m --queue mail",
        ["job set"] = """
              schedctl job set reminder-42 --type remind --due +3d
            """,
        ["job cancel"] = """
              schedctl job cancel report-2031-07
              schedctl job cancel a b c --force
              schedctl job cancel --unique-key reminder-42
              schedctl job cancel --queue mail --type newsletter --dry-run
            """,
        ["job requeue"] = """
              schedctl job requeue --failed                                # prompts before making changes
              schedctl job requeue --failed --queue mail --spread-over 10m #  evenly within ten minutes
              schedctl job requeue --failed --since 1h --dry-run           # shows only the job count and a sample
              schedctl job requeue report-2031-07 report-2031-08
              schedctl job requeue import-17 --start-over                  # without its saved state

            Jobs that are waiting for a retry also run immediately. Ctrl-C stops the operation.
            """,
        ["job delete"] = """
              schedctl job delete report-2031-07
              schedctl job delete --finished --queue load-test --yes

            Copies in children, follow-ups and schedules stay. To remove a customer's data, use 'key erase'.
            """,
        ["key erase"] = """
              schedctl key erase customer-17
              schedctl key erase customer-17 --yes --output json

            The exit code is 0 only if nothing was left. The bytes leave the nodes' disks and the backups later.
            """,
        ["bulk stop"] = "  schedctl bulk list; schedctl bulk stop 0198b1c2-7d3e-7f00-8000-0123456789ab",
        ["bulk undo"] = "  schedctl bulk list; schedctl bulk undo 0198b1c2-7d3e-7f00-8000-0123456789ab",
        ["bulk discard"] = "  schedctl bulk list; schedctl bulk discard 0198b1c2-7d3e-7f00-8000-0123456789ab",
        ["job reschedule"] = """
              schedctl job reschedule report-2031-07 --due 2031-07-02T06:00:00Z
              schedctl job reschedule a b c --due +0s
            """,
        ["job move"] = """
              schedctl job move a b c --to slow
              schedctl job move --queue mail --type newsletter --to slow
            """,
        ["batch open"] = """
              schedctl batch open news-2027-01 --on-success send-report
              schedctl job submit --type send-issue --batch news-2027-01 --id anna@example.org
              schedctl batch close news-2027-01

            These commands are idempotent: running them again reuses the batch and adds no duplicate job.
            """,
        ["batch get"] = "  schedctl batch get news-2027-01; schedctl job list --batch news-2027-01 --failed",
        ["queue list"] = "  schedctl queue list; schedctl queue list mail; schedctl queue list --output json",
        ["queue get"] = "  schedctl queue get mail                 # shows why jobs are waiting, and the last error",
        ["queue stats"] = "  schedctl queue stats mail --by 5s; schedctl queue stats --by 1h --periods 168",
        ["queue keys"] = """
              schedctl queue keys mail                   # the tenants with the largest backlog
              schedctl queue keys --key acme             # what one tenant is waiting for, in all queues
            """,
        ["queue put"] = """
              schedctl queue put mail --namespace billing --max-attempts 10 --backoff 2s --run-timeout 5m
              schedctl queue put sms --max-concurrency 50 --rate 100/s --burst 20 --key-max-concurrency 1
            """,
        ["queue pause"] = """
              schedctl queue pause mail; schedctl queue list; schedctl queue resume mail
              schedctl queue pause mail --for 2h --note 'SMTP maintenance'
            """,
        ["queue resume"] = "  schedctl queue resume mail --source handler      # ends the pause after a rate limit",
        ["key set"] = """
              schedctl key set sync acme --max-concurrency 20 --rate 50/s --weight 5
              schedctl key get sync acme; schedctl key unset sync acme

            The override applies to waiting jobs, and stops no running job. The queue's own limits still apply.
            """,
        ["key list"] = "  schedctl key list sync; schedctl queue keys sync      # the second shows the backlog by key",
        ["key pause"] = """
              schedctl key pause sync acme --for 2h --note 'Their endpoint is down'
              schedctl key resume sync acme
            """,
        ["queue delete"] = """
              schedctl queue delete mail                 # rejected if it has jobs or schedules
              schedctl queue delete mail --force         # deletes them too

            A queue with workers is not deleted, because they would create it again. Stop them first.
            """,
        ["namespace list"] = "  schedctl namespace list --output json | jq 'select(.failed > 0)'",
        ["namespace delete"] = "  schedctl namespace delete billing --force",
        ["namespace put"] = """
              schedctl namespace put billing --create-queues false --min-schedule-interval 1m
              schedctl namespace put billing --max-jobs 2M --max-bytes 10GB --max-submits 500
              schedctl namespace put billing --max-jobs none
            """,
        ["worker kubernetes"] = """
              schedctl worker kubernetes --allow-namespace reports --allow-service-account reports/default

            The worker uses its pod's service account, or the file in KUBECONFIG. When it stops, its Kubernetes Jobs
            keep running, and the next worker adopts them.
            """,
        ["worker list"] = """
              schedctl worker list web1
              schedctl worker list --queue mail
              schedctl worker list --running
              schedctl worker list --output json | jq 'select(.unresponsive_since != "")'
            """,
        ["worker drain"] = """
              schedctl worker list
              schedctl worker drain web1/1234

            The worker releases jobs that have not started and waits for running jobs without a timeout. Then
            'schedctl worker run' exits with 0. A supervisor may start it again: systemd does so with Restart=always,
            but not with Restart=on-failure. If several workers have the name, all are drained.
            """,
        ["worker run"] = """
              schedctl worker run --queue mail --slots 4 -- ./send-mail.sh --verbose
              schedctl worker run -q mail -q sms --dead-on 22 -- sh -c 'curl --fail --data-binary @- "$URL"'
              schedctl worker run --queue web1-deploy --slots 100 --allow-commands              # as user deploy
              schedctl worker run --queue web1-deploy --allow-commands --users deploy,www       # as root

            The command runs once per job, with the payload as its standard input and these environment variables:
              SCHED_JOB_ID, SCHED_JOB_TYPE, SCHED_ATTEMPT, SCHED_FENCING_TOKEN, SCHED_EXECUTION_ID, SCHED_QUEUE,
              SCHED_NAMESPACE, SCHED_DUE (RFC 3339)
              SCHED_HEADER_NAME    for each header of the job
              TRACEPARENT, TRACESTATE
                                   the W3C trace context of the job, if it has one
              SCHED_RESULT_FILE    path of a file for the job's result, up to 256 KiB
              SCHED_STATE_FILE     path of a file with the state that an earlier attempt saved; it is empty if none did
              SCHED_STEP           the step that was saved with that state
              SCHED_STATE_SOCKET   used by 'schedctl job save'
              SCHED_BATCH          the batch to which the job can add jobs, if it is in a batch or a schedule run
              SCHED_SCHEDULE, SCHED_SCHEDULED_FIRE_TIME, SCHED_TIME_ZONE
                                   if a schedule started the job: its name, and the scheduled fire time
              SCHED_HEADER_SCHED_PARENT, and the same with _TYPE, _QUEUE, _STATE, _ERROR, _RESULT, _SCHEDULE, _FIRE_TIME
                                   in a follow-up (--on-success, --on-dead): its predecessor's ID, type and so on

            The exit code determines what happens to the job:
              0                       it has succeeded
              one of --dead-on        it is dead: no retry
              one of --snooze-on      it runs again in a minute; this does not count as an attempt
              any other, or a signal  it is retried after the backoff
            The end of the output is stored as the error, and lists show the last line of standard error. If the command
            cannot be started, the job goes back to the queue and the worker exits with 3.

            If the job is cancelled, loses its lease or exceeds its --run-timeout, the command and all its children get
            SIGTERM, and SIGKILL after --grace.

            Ctrl-C or SIGTERM stops the worker: jobs that have not started go back to the queue, and running commands
            have --stop-timeout to finish. A second Ctrl-C sends them SIGTERM immediately.
            """,
        ["cluster status"] = """
              schedctl cluster status --endpoint http://10.0.0.1:7070
              until schedctl cluster status; do sleep 1; done

            The columns:
              APPLIED  index of the last log entry that the node has applied
              LAG      committed log entries that it has not applied yet
              ENTRIES  entries in its log
              LOG      size of its log
              FREE     free space on its disk
              MEM      share of its memory limit that is in use, without the page cache
              CLOCK    how far its wall clock is ahead of the clock of the responding node
            """,
        ["backup"] = """
              schedctl backup /var/backups/sched --keep 14
              schedctl backup - | ssh vault 'cat > sched.backup'
              schedctl backup verify /var/backups/sched/sched-2031-07-01T020000Z.backup
              schedctl backup /var/backups/sched-repository --follow --keep 7d   # a continuous backup
              schedctl backup /var/backups/sched-repository --follow --copy-to offsite:sched-repository
              schedctl backup list /var/backups/sched-repository
              schedctl backup new-base /var/backups/sched-repository

            To restore a backup, run 'schedd restore' on the machine of a new node.
            """,
        ["cluster accept-time"] = """
              schedctl cluster accept-time

            The cluster's time follows the wall clocks of a majority of nodes. A forward jump of more than a week needs
            confirmation, because jobs that fire early cannot be undone. Such a jump is correct if the whole cluster was
            down for that long. The command shows both times and how many jobs will become due, then prompts you.
            It fails unless a majority of the clocks agree.
            """,
        ["cluster secret"] = """
              (umask 077; schedctl cluster secret > sched.secret)

            Copy the file to every node, and start each node with --secret-file. Keep the file private: with it, anyone
            can act as a node of the cluster.
            """,
        ["zones install"] = """
              schedctl zones install --builtin
              schedctl zones install tzdb2026b.nzd
            """,
        ["status"] = """
              schedctl status || echo "alerts are firing"
              schedctl alert silence QUEUE_FAILING mail -n shop   # until the alert resolves
            """,
        ["forecast"] = """
              schedctl forecast --hours 6
              schedctl forecast --output json | jq -s 'max_by(.due)'

            The forecast counts the scheduled jobs of all namespaces, including those that wait for a retry. If many are
            due together, it estimates when the last one starts with the current workers.
            """,
        ["schedule put"] = """
              schedctl schedule put backup --cron '30 2 * * *' --timezone Europe/Berlin --type backup --queue ops
              schedctl schedule put poll --every 15m --type poll --overlap buffer-one --misfire skip
              schedctl schedule put customer-17 --every 1m --type sync --jitter 50s

            If the schedule exists, omitted options are reset to their defaults; 'schedule update' keeps them instead.
            A YAML file supports more settings: see 'schedctl apply --help'.
            """,
        ["calendar put"] = """
              schedctl calendar put holidays --date 2031-01-01 --date 2031-12-24/2031-12-26
              schedctl calendar put holidays --add --date 2031-10-03 --dry-run
              schedctl calendar put holidays --from-ics holidays.ics --weekend FRI,SAT
              schedctl calendar put holidays --from-ics holidays.ics --exclude-events Observance
            """,
        ["schedule history"] = """
              schedctl schedule history                  # recent changes in the namespace
              schedctl schedule history backup           # each change to a schedule, as a diff
            """,
        ["schedule revert"] = """
              schedctl schedule revert backup            # restores the previous definition or a deleted schedule
              schedctl schedule revert backup --to 1a01
            """,
        ["schedule undo"] = "  schedctl schedule undo 1a2f-1a33 1b00",
        ["schedule export"] = """
              schedctl schedule export > schedules.yaml; schedctl apply --file schedules.yaml   # changes nothing
              schedctl schedule export backup --namespace ops
            """,
        ["schedule get"] = "  schedctl schedule get backup --output json | jq '.recent_runs[0]'",
        ["schedule runs"] = """
              schedctl schedule runs backup
              schedctl schedule runs backup --failed --since 30d

            Occurrences that were skipped have no run: 'schedctl schedule get backup' shows them.
            """,
        ["schedule resume"] = "  schedctl schedule pause backup poll; schedctl schedule resume backup poll --catch-up",
        ["schedule trigger"] = """
              schedctl schedule trigger backup
              schedctl schedule trigger backup --wait && echo done         # streams the run's output
            """,
        ["schedule backfill"] = """
              schedctl schedule backfill sync --from 2026-03-01T00:00:00Z --to 2026-03-08T00:00:00Z --max-concurrency 4

            The runs use the schedule's current definition. A backfill does not check what has run before: such runs are
            repeated.
            """,
        ["schedule explain"] = """
              schedctl schedule explain --cron '30 2 * * *' --timezone Europe/Berlin --from 2026-03-28 --to 2026-03-31
              schedctl schedule explain --rrule 'FREQ=MONTHLY;BYDAY=-1FR;BYHOUR=17' --from 2026-01-01 --to 2027-01-01
              schedctl schedule explain --file crontab.yaml --name backup --from 2026-10-24 --to 2026-10-27 --all
            """,
        ["apply"] = """
              schedctl import crontab /etc/crontab --system --timezone Europe/Berlin > crontab.yaml
              schedctl apply --file crontab.yaml --dry-run
              schedctl apply --file crontab.yaml --prune

            A file looks like this:
              set: nightly                        # --prune deletes only schedules of this set
              schedules:
                - name: backup
                  time_zone: Europe/Berlin
                  cron: 30 2 * * *                # or a list; or every, every_days, rrule, at, fixed_delay, manual
                  overlap: BUFFER_ONE
                  misfire: LATEST
                  job: {type: backup, queue: ops, payload: all, run_timeout: 2h}
                  calendar: holidays
              calendars:                          # applied first, and never pruned
                - {name: holidays, weekend: [SUN], dates: [2031-01-01, 2031-12-24/2031-12-26]}
              queues:                             # require a set, and are never pruned
                - {name: ops, ordering: BLOCK, limits: {max_concurrency: 5}}
            """,
        ["completion"] = """
              source <(schedctl completion bash)                                       # this shell
              schedctl completion bash > ~/.local/share/bash-completion/completions/schedctl
              schedctl completion zsh > "${fpath[1]}/_schedctl"                        # then start a new shell
            """,
        ["cron migrate"] = """
              schedctl cron migrate --dry-run
              schedctl cron migrate
              sudo schedctl cron migrate --user deploy
              sudo schedctl cron migrate /etc/cron.d/backup
            """,
        ["cron restore"] = "  schedctl cron restore; sudo schedctl cron restore --user deploy",
        ["import crontab"] = """
              crontab -l | schedctl import crontab - --timezone Europe/Berlin > crontab.yaml
              schedctl import crontab /etc/crontab --system --timezone Europe/Berlin > system.yaml
              ssh web1 crontab -l | schedctl import crontab - --host web1 --user deploy --timezone Etc/UTC > web1.yaml

            Next steps:
              1. Read the comments in the file, and the list of rejected entries.
              2. schedctl apply --file crontab.yaml --dry-run; schedctl apply --file crontab.yaml
              3. Start the workers named at the top of the file, and remove the entries from the crontab.
            When the crontab has changed, import it again and apply the file with --prune.
            """,
        ["import kubernetes"] = """
              kubectl get cronjobs -A -o yaml | schedctl import kubernetes - --timezone Etc/UTC > cronjobs.yaml
              kubectl --context prod get cronjobs -A -o yaml | schedctl import kubernetes - --cluster prod > prod.yaml
              schedctl apply --file cronjobs.yaml --create-namespaces --dry-run
              schedctl apply --file cronjobs.yaml --create-namespaces
            """,
    };

    public override int Invoke(ParseResult parseResult)
    {
        var code = inner.Invoke(parseResult);
        var writer = parseResult.InvocationConfiguration.Output;
        if (Examples.TryGetValue(KeyOf(parseResult.CommandResult.Command), out var examples))
        {
            writer.WriteLine("Examples:");
            writer.WriteLine(examples);
            writer.WriteLine();
        }

        writer.WriteLine("Exit codes:");
        writer.WriteLine(ExitCodes.Text);
        return code;
    }

    // Returns the key under which a command's examples are stored: its path without "schedctl", such as "job submit".
    private static string KeyOf(Command command) => command.Parents.FirstOrDefault() is { } parent and not RootCommand
        ? $"{parent.Name} {command.Name}"
        : command.Name;
}
