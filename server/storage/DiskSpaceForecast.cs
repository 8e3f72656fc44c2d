namespace Sched.Server.Storage;

/// <summary>
/// Predicts when free space will reach the reserve. It compares the least free space of consecutive windows, and uses
/// the smaller of the last two decreases, so that a checkpoint or one large file does not count as growth.
/// </summary>
internal sealed class DiskSpaceForecast(long reserveBytes, TimeProvider time)
{
    // Enough time to enlarge a disk. A longer horizon would mostly report growth that retention is about to end.
    private const double HorizonHours = 6;

    // A prediction stands for half an hour, so that uneven growth does not make the alert flap.
    private const int WindowsPerPrediction = 6;

    private static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    private long _windowStart = time.GetTimestamp();
    private long _minFreeBytes = long.MaxValue;
    private long _previousMinFreeBytes;
    private long _previousDecreaseBytes;
    private int _windowsSincePrediction;
    private TimeSpan? _timeLeft;

    /// <summary>Adds a measurement. Returns the time left if it is less than six hours, and otherwise null.</summary>
    public TimeSpan? Update(long freeBytes)
    {
        _minFreeBytes = Math.Min(_minFreeBytes, freeBytes);
        if (time.GetElapsedTime(_windowStart) >= Window)
        {
            EndWindow();
        }

        return _timeLeft;
    }

    private void EndWindow()
    {
        var decreaseBytes = _previousMinFreeBytes - _minFreeBytes;
        var bytesPerHour = Math.Min(decreaseBytes, _previousDecreaseBytes) / Window.TotalHours;
        var bytesLeft = Math.Max(0, _minFreeBytes - reserveBytes);
        if (bytesLeft < bytesPerHour * HorizonHours)
        {
            (_timeLeft, _windowsSincePrediction) = (TimeSpan.FromHours(bytesLeft / bytesPerHour), 0);
        }
        else if (++_windowsSincePrediction == WindowsPerPrediction)
        {
            _timeLeft = null;
        }

        (_previousMinFreeBytes, _previousDecreaseBytes) = (_minFreeBytes, decreaseBytes);
        (_minFreeBytes, _windowStart) = (long.MaxValue, time.GetTimestamp());
    }
}
