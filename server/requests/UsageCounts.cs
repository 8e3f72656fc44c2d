namespace Sched.Server.Requests;

/// <summary>How much of a resource each client or namespace uses. It keeps no name whose usage is zero.</summary>
internal sealed class UsageCounts
{
    private readonly Dictionary<string, long> _usageByName = [];

    public long Total { get; private set; }

    public long this[string name] => _usageByName.GetValueOrDefault(name);

    public void Add(string name, long amount)
    {
        Total += amount;
        if ((_usageByName[name] = this[name] + amount) == 0)
        {
            _usageByName.Remove(name);
        }
    }
}
