using Sched.Engine;
using Sched.Leader;
using Sched.V1;

namespace Sched.Server.Requests;

/// <summary>
/// Decides when a request may use this node, after Kubernetes API Priority and Fairness. Each class has one
/// <see cref="SeatPool"/> for tenants and one for administrators. An RPC never holds seats of two classes, or on two
/// nodes. A dashboard page keeps its seat during its RPCs, but no RPC waits for a page. So requests cannot deadlock.
/// Any thread may call it.
/// </summary>
internal sealed class AdmissionController
{
    /// <summary>
    /// The calls of one class that a namespace's multicalls can have unfinished. Starting and rejecting a call takes no
    /// seat, so they need the bound that the number of requests sets for lone calls.
    /// </summary>
    public const int MaxSharedCalls = 512;

    private readonly TimeProvider _time;

    // Indexed by class.
    private readonly SeatPool[] _sharedCallPools;
    private readonly SeatPool[] _tenantPools;
    private readonly SeatPool[] _administratorPools;
    private readonly long[] _rejectedCounts;

    private readonly Lock _rejectionsLock = new();
    private readonly Dictionary<string, (long At, AdmissionClass Class)> _lastRejectionByNamespace = [];

    public AdmissionController(TimeProvider time)
    {
        _time = time;
        (_tenantPools, _administratorPools) = (CreatePools(), CreatePools());
        _rejectedCounts = new long[_tenantPools.Length];

        // A call counts even while it waits, which must not delay other namespaces.
        _sharedCallPools = Array.ConvertAll(
            _tenantPools, _ => new SeatPool(MaxSharedCalls, time) { HasNoTotalLimit = true });

        SeatPool[] CreatePools() =>
            Array.ConvertAll(Enum.GetValues<AdmissionClass>(), each => new SeatPool(GetSeatsPerNamespace(each), time));
    }

    public static IReadOnlyList<AdmissionClass> Classes { get; } =
        [.. Enum.GetValues<AdmissionClass>().Where(static each => each != AdmissionClass.Unspecified)];

    /// <summary>
    /// The seats that one namespace can hold. Most handlers share one scheduler, so every seat that is in use can delay
    /// each step of another namespace's request. The numbers keep that delay at a few milliseconds.
    /// </summary>
    public static int GetSeatsPerNamespace(AdmissionClass admissionClass) => admissionClass switch
    {
        // More than one log entry's jobs, so that admission does not make entries smaller.
        AdmissionClass.Submit => 1_024,
        AdmissionClass.Ack or AdmissionClass.Poll => 256,
        AdmissionClass.Output => 64,
        AdmissionClass.Item or AdmissionClass.Cluster or AdmissionClass.Parse or AdmissionClass.Multicall => 32,
        AdmissionClass.Scan or AdmissionClass.Page => 4,

        // One rule can take two seconds.
        AdmissionClass.Calendar => 2,
        AdmissionClass.Unspecified => 0,
        _ => throw new ArgumentOutOfRangeException(nameof(admissionClass), admissionClass, "The class has no seats."),
    };

    /// <summary>The name of a class in metrics and messages.</summary>
    public static string GetName(AdmissionClass admissionClass) =>
        System.Text.Json.JsonNamingPolicy.SnakeCaseLower.ConvertName(admissionClass.ToString());

    public SeatPool GetPool(AdmissionClass admissionClass, bool isAdministrator) =>
        (isAdministrator ? _administratorPools : _tenantPools)[(int)admissionClass];

    /// <summary>
    /// Runs a request's handler with seats, which it finds in <see cref="Caller.Seat"/>. They are held until the
    /// handler ends, even if the client has left.
    /// </summary>
    /// <exception cref="ThrottledException">The namespace's queue is full.</exception>
    public async Task<T> RunAsync<T>(Caller caller, SeatRequest request, Func<Task<T>> handler, CancellationToken token)
    {
        var seat = caller.Seat = CreateSeat(caller);
        try
        {
            await seat.EnterAsync(request.Class, request.Items, request.MayReject, token);
            return await handler();
        }
        catch (Exception error) when (error is ThrottledException or OverloadedException)
        {
            seat.IsThrottled = true;
            RecordRejection(seat.Namespace, seat.Class);
            throw;
        }
        finally
        {
            seat.Release();
        }
    }

    /// <summary>
    /// Waits until a multicall may start its calls of one class. Release one of the claim's seats as each call ends.
    /// </summary>
    /// <exception cref="ThrottledException">The namespace's queue is full.</exception>
    public async ValueTask<SeatPool.Claim> AdmitSharedCallsAsync(
        Seat multicall, AdmissionClass admissionClass, int count, CancellationToken token)
    {
        var claim = _sharedCallPools[(int)admissionClass].CreateClaim(multicall.CommandOwner, count);
        if (claim.Pool.TryEnter(claim, mayReject: true, token) is not { } entering)
        {
            RecordRejection(multicall.Namespace, admissionClass);
            throw new ThrottledException(multicall.Namespace, admissionClass);
        }

        if (entering != Task.CompletedTask)
        {
            // Leave the thread of the call that has ended, which must not wait for these.
            await entering;
            await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        }

        return claim;
    }

    /// <summary>Creates a seat that has not entered a class yet. The caller must release it after entering.</summary>
    public Seat CreateSeat(Caller caller) =>
        new(this, caller.Namespace ?? caller.Principal.FirstNamespace, caller.HasAdministratorSeats);

    public int CountWaiting(AdmissionClass admissionClass) =>
        _tenantPools[(int)admissionClass].WaitingCount + _administratorPools[(int)admissionClass].WaitingCount
        + _sharedCallPools[(int)admissionClass].WaitingCount;

    /// <summary>The requests rejected since the node started, by admission or by the leader's queues.</summary>
    public long CountRejected(AdmissionClass admissionClass) => Volatile.Read(ref _rejectedCounts[(int)admissionClass]);

    /// <summary>The namespaces that had a request rejected within this time, each with that request's class.</summary>
    public List<(string Namespace, AdmissionClass Class)> ListThrottled(TimeSpan within)
    {
        lock (_rejectionsLock)
        {
            return
            [
                .. _lastRejectionByNamespace.Where(each => _time.GetElapsedTime(each.Value.At) < within)
                    .Select(static each => (each.Key, each.Value.Class)),
            ];
        }
    }

    private void RecordRejection(string ns, AdmissionClass admissionClass)
    {
        Interlocked.Increment(ref _rejectedCounts[(int)admissionClass]);
        lock (_rejectionsLock)
        {
            // A caller with a role in all namespaces can use any name. Those that are still throttled return at once.
            if (_lastRejectionByNamespace.Count > Limits.MaxNamespaces)
            {
                _lastRejectionByNamespace.Clear();
            }

            _lastRejectionByNamespace[ns] = (_time.GetTimestamp(), admissionClass);
        }
    }
}
