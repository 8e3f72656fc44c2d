namespace Sched.Tests.Integration.Waits;

/// <summary>Reads a stream to its end. LINQ's operators are ambiguous here: two libraries define them.</summary>
internal static class Updates
{
    public static async Task<List<T>> CollectAsync<T>(IAsyncEnumerable<T> updates)
    {
        var all = new List<T>();
        await foreach (var update in updates)
        {
            all.Add(update);
        }

        return all;
    }
}
