using System.Text.Json;
using System.Text.Json.Serialization;

namespace Sched.Tests.Simulator.Plan;

/// <summary>
/// All inputs that determine a simulation run. Cases that are saved to a file serve as regression tests.
/// </summary>
/// <param name="Note">A human-readable description of what the case showed.</param>
internal sealed record Case(string Note, Options Options, Fault[] Faults, Operation[] Operations)
{
    private static readonly JsonSerializerOptions Format = new()
    {
        WriteIndented = true,
        Converters = { new JsonStringEnumConverter() },
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
    };

    public static Case Of(ulong seed) => new CaseGenerator(seed).Draw();

    public static Case BlackBoxOf(ulong seed) => new CaseGenerator(seed).DrawBlackBox();

    public static Case Read(string path) => JsonSerializer.Deserialize<Case>(File.ReadAllText(path), Format)
        ?? throw new InvalidDataException($"'{path}' does not contain a case.");

    public void Write(string path) => File.WriteAllText(path, JsonSerializer.Serialize(this, Format) + "\n");
}
