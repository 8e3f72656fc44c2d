namespace Sched;

/// <summary>The inclusive range of a number or a length. <see cref="FieldRanges"/> has one for each field.</summary>
public readonly record struct NumberRange(int Min, int Max)
{
    public bool Contains(long number) => number >= Min && number <= Max;

    /// <summary>Returns what is wrong with a field's value; null if it is in range, or is 0 for the default.</summary>
    public string? Check(long number) =>
        number == 0 || Contains(number) ? null : $"it is {number}, but must be from {this}.";

    public override string ToString() => $"{Min} to {Max}";
}
