using Grpc.Core;

namespace Sched.Sdk.Internal;

/// <content>Selects the next message, most urgent first.</content>
internal sealed partial class WorkerLoop
{
    private bool _isHelloDue;

    private OutgoingMessage? NextMessage()
    {
        if (_isHelloDue)
        {
            _isHelloDue = false;
            return new OutgoingMessage(new V1.WorkerMessage { Hello = Hello() });
        }

        if (_stream is not { IsOpen: true, HasSentGoodbye: false } stream || _session is null)
        {
            return null;
        }

        if (stream.IsKeepAliveDue)
        {
            stream.IsKeepAliveDue = false;
            return new OutgoingMessage(new V1.WorkerMessage { KeepAlive = _session.NewKeepAlive() });
        }

        // Send credit changes before any releases. When the credit has shrunk, this stops the server from granting the
        // released jobs to this worker again.
        if (stream.Credit != _leases.Credit)
        {
            stream.Credit = _leases.Credit;
            return new OutgoingMessage(new V1.WorkerMessage { Credit = ToMessage(stream.Credit) });
        }

        return NextOfJobs() ?? NextOfStop(stream);
    }

    private OutgoingMessage? NextOfJobs()
    {
        // Call TakeMarks before TakeReleases, because it may release jobs that have waited too long.
        if (_leases.TakeMarks() is { } marked)
        {
            var started = new V1.Started { Tokens = { marked.Select(static job => job.Token) } };
            return new OutgoingMessage(
                new V1.WorkerMessage { Started = started }, () => _leases.Start(marked), () => _leases.Unmark(marked));
        }

        return _leases.TakeReleases() is { } release ? new OutgoingMessage(new V1.WorkerMessage { Release = release })
            : _leases.TakeAcks() is { } acks ? new OutgoingMessage(new V1.WorkerMessage { Ack = acks })
            : _leases.TakeProgress() is { } progress ? new OutgoingMessage(new V1.WorkerMessage { Progress = progress })
            : null;
    }

    private OutgoingMessage? NextOfStop(WorkerStream stream)
    {
        if (!_isGivingUp && !(_isStopping && _leases.IsIdle))
        {
            return null;
        }

        stream.HasSentGoodbye = true;
        return new OutgoingMessage(new V1.WorkerMessage { Goodbye = new V1.Goodbye() });
    }

    /// <summary>Sends handler output. Returns null while the session is not connected to a leader.</summary>
    private async Task<V1.SendOutputResponse?> SendOutputAsync(
        IEnumerable<V1.OutputPiece> pieces, CancellationToken cancelled)
    {
        if (_stream is not { IsOpen: true } || _session is not { } session)
        {
            return null;
        }

        var request = new V1.SendOutputRequest
        {
            Namespace = _options.Namespace,
            Session = session.Id,
            Pieces = { pieces },
        };
        return await new V1.WorkerService.WorkerServiceClient(_connections.CurrentInvoker)
            .SendOutputAsync(request, new CallOptions(cancellationToken: cancelled));
    }

    private V1.Hello Hello()
    {
        _helloAt = _time.GetTimestamp();
        var hello = new V1.Hello
        {
            Namespace = _options.Namespace,
            Queues = { _options.Queues },
            StrictQueueOrder = _options.StrictQueueOrder,
            Worker = _options.Name,
            TtlMs = (long)_options.SessionTtl.TotalMilliseconds,
            Version = _options.Version,
            JobTypes = { _handlers.AdvertisedTypes },
            ReadsColumns = true,
            Capabilities = { LeaseColumns.KeyCapability, LargeResultsCapability },
        };
        if (_options.ReadsSavedState)
        {
            hello.Capabilities.Add(
                _options.ReadsSteps ? [SavedStateCapability, StepsCapability] : [SavedStateCapability]);
        }

        if (_options.Codec is not null)
        {
            hello.Capabilities.Add(EncodedValue.Capability);
        }

        if (_session is { } session)
        {
            hello.ResumeSession = session.Id;
            _leases.AddTo(hello);
        }

        return hello;
    }

    private V1.Credit ToMessage((int Slots, int Prefetch) credit) => credit.Slots == 0
        ? new V1.Credit()
        : new V1.Credit { Slots = credit.Slots, Prefetch = credit.Prefetch, Bytes = _options.PrefetchBytes };
}
