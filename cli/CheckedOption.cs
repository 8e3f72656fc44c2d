using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Sched.Sdk;

namespace Sched.Cli;

/// <summary>Options that validate their value. Errors show the input and the allowed values.</summary>
internal static class CheckedOption
{
    public static Option<int?> Number(string name, string help, string description, int min, int max) => Checked(
        name, help, description, text => ParseNumber(text, min, max), $"is not a whole number from {min} to {max}.");

    public static Option<int?> Number(string name, string help, string description, NumberRange range) =>
        Number(name, help, description, range.Min, range.Max);

    /// <summary>
    /// Creates an option for a limit. The value is a number with an optional k, M or G suffix, or <c>none</c>.
    /// </summary>
    public static Option<long?> Limit(string name, string description) => Checked<long?>(
        name,
        "N|none",
        description,
        static text => NumberText.TryParseLimit(text, out var limit) ? limit : null,
        "is not a valid limit. Examples: 500, 20k, 2M, 10GB or none.");

    public static Option<int[]?> Numbers(string name, string help, string description, int min, int max)
    {
        var option = new Option<int[]?>(name) { HelpName = help, Description = description };
        option.CustomParser = result =>
        {
            var numbers = new int[result.Tokens.Count];
            for (var i = 0; i < numbers.Length; i++)
            {
                var text = result.Tokens[i].Value;
                if (!int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out numbers[i])
                    || numbers[i] < min || numbers[i] > max)
                {
                    result.AddError($"{name}: '{text}' is not a whole number from {min} to {max}.");
                    break;
                }
            }

            return numbers;
        };
        return option;
    }

    public static Option<TimeSpan?> Span(
        string name, string description, TimeSpan? min = null, TimeSpan? max = null)
    {
        var option = new Option<TimeSpan?>(name) { HelpName = "DURATION", Description = description };
        option.CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            if (!DurationFormat.TryParse(text, out var span))
            {
                result.AddError($"{name}: '{text}' is not a valid duration. Use {DurationFormat.Forms}.");
            }
            else if (span < min || span > max)
            {
                result.AddError(
                    $"{name}: '{text}' is out of range. Use {DurationFormat.Of(min)} "
                    + (max is null ? "or more." : $"to {DurationFormat.Of(max)}."));
            }

            return span;
        };
        return option;
    }

    public static Option<TimeSpan?> Span(string name, string description, DurationRange range) =>
        Span(name, description, range.Min, range.Max);

    /// <summary>A job's run timeout: a duration, or <c>none</c>.</summary>
    public static Option<TimeSpan?> RunTimeout(string description)
    {
        var option = Span("--run-timeout", description, FieldRanges.JobSpec.RunTimeout);
        option.HelpName = "DURATION|none";
        var parseSpan = option.CustomParser!;
        option.CustomParser = result =>
            DurationFormat.TryParseLimit(result.Tokens[0].Value, out var limit) && limit == Timeout.InfiniteTimeSpan
                ? limit
                : parseSpan(result);
        return option;
    }

    /// <summary>A comma-separated list of durations.</summary>
    public static Option<TimeSpan[]?> Spans(string name, string description, int maxCount)
    {
        var option = new Option<TimeSpan[]?>(name) { HelpName = "DURATION,...", Description = description };
        option.CustomParser = result =>
        {
            var texts = result.Tokens[0].Value.Split(',');
            var spans = new TimeSpan[texts.Length];
            var wrong = Enumerable.Range(0, texts.Length)
                .Where(i => !DurationFormat.TryParse(texts[i], out spans[i]))
                .Select(i => texts[i])
                .FirstOrDefault();
            if (wrong is not null)
            {
                result.AddError($"{name}: '{wrong}' is not a duration. Use a comma-separated list, such as 1s,10s,1m.");
            }
            else if (spans.Length > maxCount)
            {
                result.AddError(
                    $"{name}: too many durations ({spans.Length}). The limit is {maxCount}; the last one repeats.");
            }

            return spans;
        };
        return option;
    }

    /// <summary>A number of jobs per period, such as <c>100/s</c>.</summary>
    public static Option<RateLimit?> Rate(string name, string description) => Checked(
        name,
        "N/DURATION",
        description,
        static text => RateText.TryParse(text, out var rate) ? rate : null,
        $"is not a valid rate. Specify {RateText.Forms}.");

    /// <summary>The burst of <c>--rate</c>.</summary>
    public static Option<int?> Burst() => Number(
        "--burst", "N", "With --rate: how many jobs may start together after an idle period. Default: 1.",
        FieldRanges.Rate.Burst);

    /// <summary>Combines a rate with its burst; null if the rate was not specified.</summary>
    public static RateLimit? ReadRate(ParseResult parsed, Option<RateLimit?> rate, Option<int?> burst)
    {
        var limit = parsed.GetValue(rate);
        return parsed.GetValue(burst) is not { } together ? limit
            : limit is not null ? limit with { Burst = together }
            : throw UsageException.Requires(burst.Name, rate.Name);
    }

    /// <summary>An option that accepts one of a fixed set of values.</summary>
    public static Option<T> Choice<T>(
        string name, string help, string description, params (string Word, T Value)[] choices)
    {
        var option = NewChoice<T, T>(name, help, description, choices);
        option.CustomParser = result => Choose(name, result, result.Tokens[0].Value, choices);
        return option;
    }

    /// <summary>Like <see cref="Choice"/>, but the option can be repeated.</summary>
    public static Option<T[]> Choices<T>(
        string name, string help, string description, params (string Word, T Value)[] choices)
    {
        var option = NewChoice<T[], T>(name, help, description, choices);
        option.CustomParser = result =>
            [.. result.Tokens.Select(token => Choose(name, result, token.Value, choices)!)];
        return option;
    }

    // The parser returns null for an invalid value.
    private static Option<T?> Checked<T>(
        string name, string help, string description, Func<string, T?> parse, string complaint)
    {
        var option = new Option<T?>(name) { HelpName = help, Description = description };
        option.CustomParser = result =>
        {
            var text = result.Tokens[0].Value;
            var value = parse(text);
            if (value is null)
            {
                result.AddError($"{name}: '{text}' {complaint}");
            }

            return value;
        };
        return option;
    }

    private static int? ParseNumber(string text, int min, int max) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number)
        && number >= min && number <= max ? number : null;

    private static Option<TOption> NewChoice<TOption, T>(
        string name, string help, string description, (string Word, T Value)[] choices)
    {
        var option = new Option<TOption>(name) { HelpName = help, Description = description };
        option.CompletionSources.Clear();
        option.CompletionSources.Add([.. choices.Select(static choice => choice.Word)]);
        return option;
    }

    private static T? Choose<T>(string name, ArgumentResult result, string text, (string Word, T Value)[] choices)
    {
        foreach (var (word, value) in choices)
        {
            if (string.Equals(word, text, StringComparison.OrdinalIgnoreCase))
            {
                return value;
            }
        }

        string[] words = [.. choices.Select(static choice => choice.Word)];
        var hint = Suggestions.ForValue(text, words) is { } meant ? $" Try '{meant}'." : "";
        result.AddError($"{name}: '{text}' is not one of {string.Join(", ", words)}.{hint}");
        return default;
    }
}
