using Sched.Wire.Api.Json;

namespace Sched.Cli;

/// <summary>Invalid user input. The message explains how to fix it.</summary>
internal sealed class UsageException : Exception
{
    public UsageException(string message)
        : base(message)
    {
    }

    public UsageException(string message, Exception innerException)
        : base(message, innerException)
    {
    }

    /// <summary>One line per error, prefixed with its location in the input.</summary>
    public UsageException(JsonFieldException error, Func<JsonFieldException, string> placeOf)
        : base(string.Join('\n', error.All.Select(each =>
            $"{placeOf(each)}{char.ToLowerInvariant(each.Message[0])}{each.Message[1..]}")), error)
    {
    }

    /// <summary>An option was given without the option that it depends on.</summary>
    public static UsageException Requires(string option, string required) =>
        new($"{option} requires {required}. Add {required}, or remove {option}.");
}
