using Sched.Engine;

namespace Sched.Server.Requests;

/// <summary>Default values for omitted request fields.</summary>
internal static class RequestDefaults
{
    /// <summary>The default page size of a list request.</summary>
    private const int DefaultPageSize = 100;

    public static string NamespaceOrDefault(string name)
    {
        ApiErrors.ThrowIf(name.Length == 0 ? null : FieldValidator.ValidateNamespace("namespace", name));
        return name.Length == 0 ? "default" : name;
    }

    /// <summary>Returns a namespace's internal ID. Throws if the namespace does not exist.</summary>
    public static uint GetNamespaceId(JobEngine engine, string ns) => engine.Namespaces.TryGetNumber(ns, out var number)
        ? number
        : throw ApiErrors.FromResultCode(ResultCode.NamespaceNotFound, ns)!.ToException();

    public static string QueueOrDefault(string name) => name.Length == 0 ? "default" : name;

    /// <summary>Validates the page size of a list request. All list requests have the same range.</summary>
    public static int PageSizeOrDefault(int size)
    {
        ApiErrors.ThrowIf(FieldValidator.ValidateRange("page_size", size, FieldRanges.ListJobsRequest.PageSize));
        return size == 0 ? DefaultPageSize : size;
    }

    public static SearchCursor ParsePageToken(string pageToken) => SearchCursor.TryParse(pageToken, out var cursor)
        ? cursor
        : throw ApiErrors.InvalidField("page_token", "it is not valid. Use the next_page_token from the previous page.")
            .ToException();

    /// <summary>Rejects a request whose list of items is empty or too long.</summary>
    public static void ValidateItemCount(string field, int count)
    {
        if (count == 0)
        {
            throw ApiErrors.InvalidField(field, "it is empty.").ToException();
        }

        var max = FieldRanges.SubmitJobsRequest.JobsLength.Max;
        if (count > max)
        {
            throw ApiErrors.RequestTooLarge(field, count, max, "items").ToException();
        }
    }

    /// <summary>Rejects a submission that exceeds the request size limit.</summary>
    public static void ValidateSubmitSize(long bytes)
    {
        if (bytes > Limits.MaxSubmitBytes)
        {
            throw ApiErrors.RequestTooLarge("jobs", bytes, Limits.MaxSubmitBytes, "bytes").ToException();
        }
    }
}
