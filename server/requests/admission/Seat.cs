using Sched.V1;

namespace Sched.Server.Requests;

/// <summary>
/// A request's permission to compute and read on this node. The request holds it until its handler ends, unless the
/// handler gives it back while it waits. A request uses it for one step at a time. It must not hold it while it waits
/// for a request that has given its own seat back, because that request could then never continue.
/// </summary>
internal sealed class Seat
{
    private readonly AdmissionController? _controller;
    private readonly bool _isAdministrator;
    private SeatPool.Claim? _claim;

    public Seat(AdmissionController controller, string ns, bool isAdministrator) =>
        (_controller, Namespace, _isAdministrator) = (controller, ns, isAdministrator);

    private Seat()
    {
    }

    /// <summary>For the node's own work, which is not admitted. Its methods neither wait nor reject.</summary>
    public static Seat None { get; } = new();

    /// <summary>The namespace that is charged; empty for a caller that belongs to none.</summary>
    public string Namespace { get; } = "";

    /// <summary>Whose turn the request's commands take on the leader. Administrators share the leader's own.</summary>
    public string CommandOwner => _isAdministrator ? "" : Namespace;

    /// <summary>The class that the request has entered last.</summary>
    public AdmissionClass Class { get; private set; }

    /// <summary>True if the request was rejected because its namespace has too much work waiting.</summary>
    public bool IsThrottled { get; set; }

    /// <summary>True if the request did not get the seats of its class at once.</summary>
    public bool HasWaited { get; private set; }

    /// <summary>Takes seats in a class, after giving back those of another class.</summary>
    /// <param name="admissionClass">The class.</param>
    /// <param name="items">The jobs, acks or names in the request.</param>
    /// <param name="mayReject">False if another limit bounds the requests that wait.</param>
    /// <param name="token">Cancels the wait.</param>
    /// <exception cref="ThrottledException">The namespace's queue is full.</exception>
    public Task EnterAsync(AdmissionClass admissionClass, int items, bool mayReject, CancellationToken token)
    {
        if (_controller is null)
        {
            return Task.CompletedTask;
        }

        Release();
        Class = admissionClass;
        _claim = _controller.GetPool(admissionClass, _isAdministrator).CreateClaim(Namespace, items);
        var entering = _claim.Pool.TryEnter(_claim, mayReject, token) ?? throw new ThrottledException(Namespace, Class);
        HasWaited = entering != Task.CompletedTask;
        return entering;
    }

    /// <summary>Moves a request that has turned out to be a scan to that class. It must have changed nothing.</summary>
    /// <exception cref="ThrottledException">The namespace's queue is full.</exception>
    public Task EnterScanClassAsync(CancellationToken token) =>
        EnterAsync(AdmissionClass.Scan, items: 1, mayReject: true, token);

    /// <summary>Gives the seats back. Does nothing if the request holds none.</summary>
    public void Release() => _claim?.Pool.Release(_claim);

    /// <summary>
    /// Takes the seats again, without being rejected. If the request still holds them, other namespaces get their turn
    /// first, so call this between the steps of long work.
    /// </summary>
    public Task ResumeAsync() => _claim?.Pool.ResumeAsync(_claim) ?? Task.CompletedTask;

    /// <summary>Gives the seats back, for a request that has nothing left to do but await the task.</summary>
    public TTask ReleaseFor<TTask>(TTask task)
        where TTask : Task
    {
        Release();
        return task;
    }

    /// <summary>Gives the seats back until the task has succeeded.</summary>
    public async Task WaitWithoutSeatAsync(Task task)
    {
        await ReleaseFor(task);
        await ResumeAsync();
    }

    /// <inheritdoc cref="WaitWithoutSeatAsync(Task)"/>
    public async Task<T> WaitWithoutSeatAsync<T>(Task<T> task)
    {
        var result = await ReleaseFor(task);
        await ResumeAsync();
        return result;
    }
}
