using System.Globalization;

namespace Sched.JepsenStyle.Soak;

/// <summary>One measurement.</summary>
/// <param name="Seconds">The time since the load began.</param>
/// <param name="Series">A node, or a percentile.</param>
internal sealed record Sample(double Seconds, string Metric, string Series, double Value);

/// <summary>A CSV file with one sample per line. Times count from its creation. It is thread-safe.</summary>
internal sealed class SampleFile : IDisposable
{
    private const string FileName = "samples.csv";

    private readonly long _start = TimeProvider.System.GetTimestamp();
    private readonly TextWriter _file;

    public SampleFile(string directory)
    {
        _file = TextWriter.Synchronized(new StreamWriter(Path.Combine(directory, FileName)) { AutoFlush = true });
        _file.WriteLine("seconds,metric,series,value");
    }

    public TimeSpan Elapsed => TimeProvider.System.GetElapsedTime(_start);

    public static Sample[] Read(string directory) =>
    [
        .. File.ReadLines(Path.Combine(directory, FileName)).Skip(1).Select(static line => line.Split(','))
            .Select(static fields => new Sample(NumberOf(fields[0]), fields[1], fields[2], NumberOf(fields[3]))),
    ];

    public void Write(Metric metric, string series, double value) => _file.WriteLine(
        string.Create(CultureInfo.InvariantCulture, $"{Elapsed.TotalSeconds:F1},{metric.Name},{series},{value:0.#}"));

    public void Dispose() => _file.Dispose();

    private static double NumberOf(string text) => double.Parse(text, CultureInfo.InvariantCulture);
}
