using System.Collections;
using System.Reflection;
using Sched.Engine;
using Sched.Wheel;

namespace Sched.Tests.Engine;

/// <summary>
/// Copies of a command in which one field has an extreme value of its type. Fields are found by reflection, so new
/// fields are tested automatically.
/// </summary>
internal static class CommandEdges
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public;

    private static readonly long[] Numbers =
    [
        long.MinValue, int.MinValue, -1L << 43, -1, 0, 1, byte.MaxValue + 1, short.MaxValue + 1, ushort.MaxValue + 1,
        int.MaxValue, uint.MaxValue, Ticket.MaxDue, Ticket.MaxDue + 1, 1L << 43, Ticket.MaxSeq + 1,
        long.MaxValue,
    ];

    private static readonly int[] Lengths = [0, 600, 70_000];

    public static IEnumerable<(string Field, Command Command)> Of(Command command) =>
        Of(command, command.GetType().Name).Select(static edge => (edge.Field, (Command)edge.Value));

    private static IEnumerable<(string Field, object Value)> Of(object value, string field) => value switch
    {
        byte => [],
        int => Numbers.Where(static n => n == (int)n).Select(n => ($"{field} = {n}", (object)(int)n)),
        uint => Numbers.Where(static n => n == (uint)n).Select(n => ($"{field} = {n}", (object)(uint)n)),
        long => Numbers.Select(n => ($"{field} = {n}", (object)n)),
        string => Lengths.Select(n => ($"{field} of {n}", (object)new string('x', n))),
        ReadOnlyMemory<byte> => Lengths.Select(n => ($"{field} of {n}", (object)(ReadOnlyMemory<byte>)new byte[n])),
        RetryDelays => Numbers.Select(n => ($"{field} = {n}", (object)new RetryDelays(n)))
            .Append(($"{field} of 300", new RetryDelays(new long[300]))),
        Array list => Enumerable.Range(0, list.Length).SelectMany(i => Of(list.GetValue(i)!, $"{field}[{i}]")
            .Select(edge => (edge.Field, With(list, copy => ((IList)copy)[i] = edge.Value)))),
        _ when value.GetType().Namespace != typeof(Command).Namespace || value is Enum => [],
        _ => value.GetType().GetProperties(Declared)
            .Where(property => property.CanWrite && property.GetValue(value) is not null)
            .SelectMany(property => Of(property.GetValue(value)!, $"{field}.{property.Name}")
                .Select(edge => (edge.Field, With(value, copy => property.SetValue(copy, edge.Value))))),
    };

    private static object With(object value, Action<object> change)
    {
        var clone = typeof(object).GetMethod(nameof(MemberwiseClone), BindingFlags.Instance | BindingFlags.NonPublic)!;
        var copy = clone.Invoke(value, [])!;
        change(copy);
        return copy;
    }
}
