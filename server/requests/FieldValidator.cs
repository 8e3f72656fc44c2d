using System.Text;
using Google.Protobuf.Collections;
using Google.Protobuf.WellKnownTypes;
using Sched.Engine;

namespace Sched.Server.Requests;

/// <summary>Validates names, IDs and maps in requests. Methods return null for valid input.</summary>
internal static class FieldValidator
{
    /// <summary>The maximum message size that a node accepts.</summary>
    public const int MaxMessageBytes = 5 << 20;

    /// <summary>The maximum number of headers, and of labels, per job.</summary>
    private const int MaxMapEntries = 32;

    /// <summary>The maximum total size of a job's headers, and of its labels.</summary>
    private const int MaxMapBytes = 4 * 1024;

    private const int MaxContentTypeChars = 128;

    public static ApiError? ValidateName(string field, string name)
    {
        return name.Length switch
        {
            0 => ApiErrors.InvalidField(field, "it is empty."),
            > Limits.MaxNameChars =>
                ApiErrors.InvalidField(field, $"it is longer than {Limits.MaxNameChars} characters."),
            _ => RejectControlChars(field, name),
        };
    }

    /// <summary>A namespace must not contain '/', because execution IDs start with the namespace and a '/'.</summary>
    public static ApiError? ValidateNamespace(string field, string name) =>
        ValidateName(field, name)
        ?? (name.Contains('/', StringComparison.Ordinal) ? ApiErrors.InvalidField(field, "it contains a '/'.") : null);

    public static ApiError? ValidateId(string field, string id)
    {
        return id.Length switch
        {
            0 => ApiErrors.InvalidField(field, "it is empty."),
            > Limits.MaxJobIdChars =>
                ApiErrors.InvalidField(field, $"it is longer than {Limits.MaxJobIdChars} characters."),
            _ => RejectControlChars(field, id),
        };
    }

    /// <summary>Validates the ID of a new job. It must not look like a server-generated ID.</summary>
    public static ApiError? ValidateNewJobId(string field, string id)
    {
        if (id.Length == 0)
        {
            return null;
        }

        return ValidateId(field, id)
            ?? (JobIds.TryGetSeq(Encoding.UTF8.GetBytes(id), out _)
                ? ApiErrors.InvalidField(field, "it looks like a server-generated ID. Choose another.")
                : null);
    }

    public static ApiError? ValidateKey(string field, string key) =>
        key.Length > Limits.MaxNameChars
            ? ApiErrors.InvalidField(field, $"it is longer than {Limits.MaxNameChars} characters.")
            : RejectControlChars(field, key);

    /// <summary>Validates an optional time.</summary>
    public static ApiError? ValidateTime(string field, Timestamp? time) =>
        time is null || Times.IsValid(time) ? null : ApiErrors.InvalidField(field, "it is not a valid timestamp.");

    public static ApiError? ValidateContentType(string field, string text) =>
        text.Length > MaxContentTypeChars
            ? ApiErrors.InvalidField(field, $"it is longer than {MaxContentTypeChars} characters.")
            : RejectControlChars(field, text);

    /// <summary>Validates single-line free text.</summary>
    public static ApiError? ValidateNote(string field, string text) =>
        text.Length > Limits.MaxPauseNoteChars
            ? ApiErrors.InvalidField(field, $"it is longer than {Limits.MaxPauseNoteChars} characters.")
            : RejectControlChars(field, text);

    public static ApiError? ValidateMap(string field, MapField<string, string> map)
    {
        if (map.Count == 0)
        {
            return null;
        }

        if (map.Count > MaxMapEntries)
        {
            return ApiErrors.InvalidField(field, $"it has more than {MaxMapEntries} entries.");
        }

        var bytes = map.Sum(pair => Encoding.UTF8.GetByteCount(pair.Key) + Encoding.UTF8.GetByteCount(pair.Value));
        if (bytes > MaxMapBytes)
        {
            return ApiErrors.InvalidField(field, $"it has {bytes} bytes; the limit is {MaxMapBytes}.");
        }

        return map.ContainsKey("") ? ApiErrors.InvalidField(field, "an entry has no name.") : null;
    }

    private static ApiError? RejectControlChars(string field, string text) =>
        text.AsSpan().ContainsAnyInRange('\0', '\x1F') || text.AsSpan().ContainsAnyInRange('\x7F', '\x9F')
            ? ApiErrors.InvalidField(field, "it contains a control character.")
            : null;
}
