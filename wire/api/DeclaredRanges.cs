using Google.Protobuf.Reflection;

namespace Sched.V1;

/// <summary>
/// The ranges that the proto files declare for a field, for generators. Validators use <see cref="FieldRanges"/>, which
/// needs no reflection.
/// </summary>
public sealed class DeclaredRanges(FieldDescriptor descriptor)
{
    private readonly FieldOptions _options = descriptor.GetOptions() ?? new FieldOptions();

    public NumberRange? Number => Convert(_options.GetExtension(RangeExtensions.Range));

    public NumberRange? Length => Convert(_options.GetExtension(RangeExtensions.Length));

    public NumberRange? TotalBytes => Convert(_options.GetExtension(RangeExtensions.TotalBytes));

    public DurationRange? Duration => _options.GetExtension(RangeExtensions.DurationRange) is { } bounds
        ? new DurationRange(ParseMs(bounds.Min), ParseMs(bounds.Max))
        : null;

    /// <summary>Describes all ranges with their units, such as "1 to 128 characters"; empty if it has none.</summary>
    public override string ToString()
    {
        var unit = descriptor.IsRepeated ? "items" : descriptor.FieldType == FieldType.Bytes ? "bytes" : "characters";
        string?[] parts =
        [
            Describe(Number, ""), Describe(Length, $" {unit}"), Describe(TotalBytes, " bytes in total"),
            Duration is { } range ? $"{range}{(descriptor.IsRepeated ? " each" : "")}" : null,
        ];
        return string.Join(", ", parts.OfType<string>());
    }

    private static string? Describe(NumberRange? range, string unit) =>
        range is var (min, max) ? $"{min:N0} to {max:N0}{unit}" : null;

    private static NumberRange? Convert(Bounds? bounds) => bounds is null ? null : new(bounds.Min, bounds.Max);

    private long ParseMs(string text) => DurationFormat.TryParse(text, out var span)
        ? (long)span.TotalMilliseconds
        : throw new FormatException($"The range of {descriptor.FullName} has the invalid duration '{text}'.");
}
