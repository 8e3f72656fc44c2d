namespace Sched.Server.Storage;

/// <summary>
/// Reports whether free space is below the reserve. Space must stay free for a few seconds to clear the condition, so
/// that submissions do not flap between rejected and accepted.
/// </summary>
internal sealed class LowDiskSpaceDetector(long reserveBytes, TimeProvider time)
{
    private static readonly TimeSpan RecoveryDelay = TimeSpan.FromSeconds(3);

    private long? _lastLowTimestamp;

    public bool IsLow(long freeBytes)
    {
        if (freeBytes < reserveBytes)
        {
            _lastLowTimestamp = time.GetTimestamp();
        }

        return _lastLowTimestamp is { } at && time.GetElapsedTime(at) < RecoveryDelay;
    }
}
