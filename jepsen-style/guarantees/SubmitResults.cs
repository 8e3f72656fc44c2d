using Sched.Sdk;

namespace Sched.JepsenStyle.Guarantees;

/// <summary>Converts what a program prints for one submitted job.</summary>
internal static class SubmitResults
{
    /// <param name="text">'new', 'duplicate', or the reason of an error. Other reasons leave the result open.</param>
    public static V1.SubmitResult Parse(string text) => text switch
    {
        "new" or "duplicate" => new() { Submitted = new() { Duplicate = text == "duplicate" } },
        ErrorReasons.UniqueConflict or ErrorReasons.JobIdReused or ErrorReasons.BatchDone
            or ErrorReasons.BatchNotFound => new() { Error = new() { Reason = text } },
        ErrorReasons.InvalidField => throw new InvalidDataException("A client sent an invalid job."),
        _ => new(),
    };
}
