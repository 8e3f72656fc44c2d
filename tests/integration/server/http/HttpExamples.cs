namespace Sched.Tests.Integration.Http;

/// <summary>
/// One request per RPC, ordered so that most have an effect. The JSON includes the fields that HTTP puts in the path.
/// </summary>
internal static class HttpExamples
{
    public static (string Call, string Json)[] All { get; } =
    [
        ("PutNamespace", """{"name": "shop", "create_queues": true, "limits": {"queues": "100"}}"""),
        ("PutQueue",
            """{"namespace": "shop", "name": "mail/1:a%2F", "run_timeout": "5m", "limits": {"max_concurrency": 7}}"""),
        ("SubmitJob", """
            {"namespace": "shop", "job": {"id": "order/17:a", "type": "mail", "queue": "mail/1:a%2F", "delay": "1h",
             "payload": {"to": "ü", "n": 12345678901234567890}, "labels": {"team.a": "b"}, "on_dead": "alarm"}}
            """),
        ("SubmitJobs", """{"namespace": "shop", "jobs": [{"id": "a", "type": "t"}, {"id": "b"}]}"""),
        ("GetJob", """{"namespace": "shop", "id": "order/17:a"}"""),
        ("ListAttempts", """{"namespace": "shop", "id": "a"}"""),
        ("ListJobs", """{"namespace": "shop", "states": ["SCHEDULED", "READY"], "labels": {"team.a": "b"}}"""),
        ("GetJobTypeStats", """{"namespace": "shop", "window": "1h"}"""),
        ("CountJobs", """{"namespace": "shop", "with_errors": true}"""),
        ("RescheduleJobs", """{"namespace": "shop", "ids": ["order/17:a", "none"], "due": "2031-07-01T06:00:00Z"}"""),
        ("MoveJobs", """{"namespace": "shop", "ids": "a", "queue": "other"}"""),
        ("PollJobs", """
            {"namespace": "shop", "queue": "other", "session": "5f1b3c7e-0000-4000-8000-000000000001", "worker": "w"}
            """),
        ("RenewSession", """{"session": "5f1b3c7e-0000-4000-8000-000000000001", "slots": 4}"""),
        ("SaveState", """
            {"lease": "5f1b3c7e000040008000000000000001.1.2", "number": 1, "state": {"row": 7}, "step": "load"}
            """),
        ("SaveStep", """
            {"lease": "5f1b3c7e000040008000000000000001.1.2", "number": 2,
             "step": {"name": "load", "state": "STEP_FINISHED", "value": {"rows": 7}}}
            """),
        ("ListSteps", """{"lease": "5f1b3c7e000040008000000000000001.1.2"}"""),
        ("SignalJob", """{"namespace": "shop", "id": "order/17:a", "name": "approval", "value": {"by": "ü"}}"""),
        ("ListAwaited", """{"lease": "5f1b3c7e000040008000000000000001.1.2"}"""),
        ("RunChildren", """
            {"lease": "5f1b3c7e000040008000000000000001.1.2", "name": "pages", "count": 0, "hash_base64": "AQI="}
            """),
        ("ListChildOutcomes", """{"lease": "5f1b3c7e000040008000000000000001.1.2", "name": "pages"}"""),
        ("ReportCaughtInterruption", """{"lease": "5f1b3c7e000040008000000000000001.1.2"}"""),
        ("AckLease", """{"lease": "5f1b3c7e000040008000000000000001.1.2", "success": {"pages": 3}}"""),
        ("AckLeases", """{"acks": [{"lease": "5f1b3c7e000040008000000000000001.1.2", "success": {"pages": 3}}]}"""),
        ("SendOutput", """
            {"namespace": "shop", "session": "5f1b3c7e000040008000000000000001",
             "pieces": {"job_seq": "2", "fencing_token": "1", "data": "{late}"}}
            """),
        ("GetOutput", """{"namespace": "shop", "id": "a"}"""),
        ("CancelJobs", """{"namespace": "shop", "ids": "order/17:a", "force": true}"""),
        ("WatchJob", """{"namespace": "shop", "id": "order/17:a"}"""),
        ("RequeueJobs", """{"namespace": "shop", "ids": ["order/17:a"]}"""),
        ("DeleteJobs", """{"namespace": "shop", "ids": ["order/17:a", "a"]}"""),
        ("SetJobByUniqueKey", """
            {"namespace": "shop", "unique_key": "user/7:ü ?#%2F", "version": 2,
             "job": {"id": "remind", "type": "t", "due": "2031-07-01T06:00:00Z"}}
            """),
        ("GetJobByUniqueKey", """{"namespace": "shop", "unique_key": "user/7:ü ?#%2F"}"""),
        ("CancelByUniqueKey", """{"namespace": "shop", "unique_key": "user/7:ü ?#%2F", "version": 3}"""),
        ("CancelByUniqueKeys", """{"namespace": "shop", "cancellations": [{"unique_key": "user/8", "version": 3}]}"""),
        ("OpenBatch",
            """{"namespace": "shop", "name": "news", "on_success": "report", "on_finish": {"type": "end"}}"""),
        ("GetBatch", """{"namespace": "shop", "name": "news"}"""),
        ("ListBatches", """{"namespace": "shop", "page_size": 2}"""),
        ("CloseBatch", """{"namespace": "shop", "name": "news"}"""),
        ("CancelBatch", """{"namespace": "shop", "name": "news"}"""),
        ("WatchBatch", """{"namespace": "shop", "name": "news"}"""),
        ("AcceptBatch", """{"namespace": "shop", "name": "news"}"""),
        ("StartBulkOperation", """
            {"namespace": "shop", "id": "c1", "filter": {"queue": "other"}, "cancel": {"force": true}}
            """),
        ("GetBulkOperation", """{"namespace": "shop", "id": "c1"}"""),
        ("ListBulkOperations", """{"namespace": "shop"}"""),
        ("StopBulkOperation", """{"namespace": "shop", "id": "c1"}"""),
        ("ListQueues", """{"namespace": "shop", "contains": "MAIL"}"""),
        ("PutCalendar", """{"namespace": "shop", "name": "holidays", "dates": ["2040-12-24/2040-12-26"]}"""),
        ("GetCalendar", """{"namespace": "shop", "name": "holidays"}"""),
        ("ListCalendars", """{"namespace": "shop"}"""),
        ("DeleteCalendar", """{"namespace": "shop", "name": "holidays"}"""),
        ("PutSchedules", """
            {"namespace": "shop", "schedules": {"name": "report", "cron": "30 2 * * *", "time_zone": "Europe/Berlin",
             "overlap": "allow-all", "job": {"type": "report", "retry": {"max_attempts": 3}}, "labels": {"team": "a"}}}
            """),
        ("GetSchedule", """{"namespace": "shop", "name": "report"}"""),
        ("PreviewSchedule", """{"namespace": "shop", "cron": "30 2 * * *", "time_zone": "Europe/Berlin"}"""),
        ("ListSchedules", """{"namespace": "shop", "labels": {"team": "a"}}"""),
        ("ListScheduleGroups", """{"namespace": "shop"}"""),
        ("CheckSchedule", """{"namespace": "shop", "name": "report"}"""),
        ("GetScheduleHealth", """{"namespace": "shop"}"""),
        ("GetScheduleTimeline", """{"namespace": "shop"}"""),
        ("PauseSchedules", """{"namespace": "shop", "names": "report", "note": "for a test"}"""),
        ("ResumeSchedules", """{"namespace": "shop", "names": ["report"], "catch_up": true}"""),
        ("TriggerSchedule", """{"namespace": "shop", "name": "report", "operation_id": "once"}"""),
        ("BackfillSchedule", """
            {"namespace": "shop", "name": "report", "from": "2026-01-01T00:00:00Z", "to": "2026-01-03T00:00:00Z",
             "operation_id": "back"}
            """),
        ("ListScheduleChanges", """{"namespace": "shop", "name": "report", "page_size": 2}"""),
        ("RevertSchedules", """{"namespace": "shop", "schedules": {"name": "report", "revision": "none"}}"""),
        ("UndoScheduleChanges", """{"namespace": "shop", "changes": "none"}"""),
        ("DeleteSchedules", """{"namespace": "shop", "names": "report", "cancel_running": true}"""),
        ("ApplyScheduleSet", """{"namespace": "shop", "set": "app", "build": "b1"}"""),
        ("PauseQueue", """{"namespace": "shop", "name": "other", "note": "for a test"}"""),
        ("ResumeQueue", """{"namespace": "shop", "name": "other"}"""),
        ("PutKeyOverride", """
            {"namespace": "shop", "queue": "other", "key": "acme/ü ?", "max_concurrency": 5, "weight": 3,
             "rate": {"count": 10, "period": "1m"}, "version": 2}
            """),
        ("PauseKey", """
            {"namespace": "shop", "queue": "other", "key": "acme/ü ?", "note": "for a test", "source": "APPLICATION"}
            """),
        ("GetKey", """{"namespace": "shop", "queue": "other", "key": "acme/ü ?"}"""),
        ("ListKeys", """{"namespace": "shop", "queue": "other", "page_size": 2}"""),
        ("ResumeKey", """{"namespace": "shop", "queue": "other", "key": "acme/ü ?", "source": "APPLICATION"}"""),
        ("DeleteKeyOverride", """{"namespace": "shop", "queue": "other", "key": "acme/ü ?", "version": 1}"""),
        ("DeclareQueueOrdering", """{"namespace": "shop", "queues": [{"name": "hooks", "ordering": "BLOCK"}]}"""),
        ("GetQueueOrdering", """{"namespace": "shop", "name": "other"}"""),
        ("GetStats", """{"namespace": "shop", "period": "1h"}"""),
        ("GetKeyBacklog", """{"namespace": "shop", "queue": "other", "key": "acme", "max_keys": 5}"""),
        ("ListWorkers", """{"namespace": "shop", "queue": "other"}"""),
        ("DrainWorker", """{"namespace": "shop", "name": "w"}"""),
        ("ListAlerts", """{"namespace": "shop"}"""),
        ("SilenceAlert", """{"namespace": "shop", "kind": "QUEUE_FAILING", "object": "other"}"""),
        ("DeleteQueue", """{"namespace": "shop", "name": "mail/1:a%2F", "force": true}"""),
        ("PutNotificationChannel", """{"channel": {"name": "ops", "queue": "alarms", "namespaces": "shop"}}"""),
        ("ListNotificationChannels", "{}"),
        ("TestNotificationChannel", """{"name": "ops"}"""),
        ("DeleteNotificationChannel", """{"name": "ops"}"""),
        ("PutSmtpServer", """{"server": {"address": "127.0.0.1:1", "from": "sched@example.org"}}"""),
        ("ListNamespaces", "{}"),
        ("DeleteNamespace", """{"name": "shop", "validate_only": true}"""),
        ("GetCluster", "{}"),
        ("AcceptTime", "{}"),
        ("InitCluster", "{}"),
        ("AddMember", """{"name": "n9", "raft_address": "127.0.0.1:1", "peer_address": "127.0.0.1:2"}"""),
        ("RemoveMember", """{"name": "n9"}"""),
        ("TransferLeadership", """{"name": "n9"}"""),
        ("ClearAlert", """{"node": "n9", "alert": "DISK_FULL"}"""),
        ("SkipEntry", """{"index": "1"}"""),
        ("FinalizeUpgrade", "{}"),
        ("RewriteStores", "{}"),
        ("PauseCluster", """{"note": "for a test"}"""),
        ("ResumeCluster", """{"maintenance": true}"""),
        ("GetForecast", """{"minutes": 3}"""),
        ("GetTimeZoneData", "{}"),
        ("InstallTimeZoneData", "{}"),
        ("ListAudit", """{"namespace": "shop", "page_size": 3}"""),
        ("CreateToken", """
            {"name": "ci", "grants": {"role": "SUBMIT", "namespace": "shop"}, "lifetime": "1d",
             "hash_base64": "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="}
            """),
        ("GetCurrentToken", "{}"),
        ("ListTokens", "{}"),
        ("RevokeTokens", """{"name": "ci", "id": "1"}"""),
        ("CreateLogin", """{"hash_base64": "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU="}"""),
        ("Logout", "{}"),
        ("PutDashboardSettings", """{"settings": {"url": "https://sched.example.org"}}"""),
        ("GetDashboardSettings", "{}"),
        ("Multicall", """{"calls": []}"""),
        ("Backup", "{}"),
        ("ReadLog", "{}"),
    ];
}
