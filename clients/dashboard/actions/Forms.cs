using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Net.Http.Headers;

namespace Sched.Dashboard;

/// <summary>Reads forms with a size limit and a timeout, because the sender may be unauthenticated.</summary>
public static class Forms
{
    /// <summary>The maximum size of a form submission, large enough for a form that contains a job payload.</summary>
    public const long BytesMax = 1 << 20;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Reads a same-origin form, using the Origin header to block cross-site requests. Returns null if the request was
    /// rejected and a response has been sent.
    /// </summary>
    public static async Task<IFormCollection?> ReadOwnAsync(HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        var request = context.Request;

        // Allow an HTTPS origin on a plain HTTP request, because a proxy may terminate TLS. Reject an HTTP origin on an
        // HTTPS request, because a network attacker could have forged that page.
        if (!Uri.TryCreate(request.Headers.Origin, UriKind.Absolute, out var origin)
            || (request.IsHttps && origin.Scheme != Uri.UriSchemeHttps)
            || !string.Equals(origin.Authority, request.Host.Value, StringComparison.OrdinalIgnoreCase))
        {
            context.Response.StatusCode = StatusCodes.Status403Forbidden;
            return null;
        }

        // The dashboard has no file uploads. Reading a multipart form would write its files to disk.
        if (!MediaTypeHeaderValue.TryParse(request.ContentType, out var type)
            || !type.MediaType.Equals("application/x-www-form-urlencoded", StringComparison.OrdinalIgnoreCase))
        {
            context.Response.StatusCode = StatusCodes.Status415UnsupportedMediaType;
            return null;
        }

        if (context.Features.Get<IHttpMaxRequestBodySizeFeature>() is { IsReadOnly: false } size)
        {
            size.MaxRequestBodySize = BytesMax;
        }

        using var limit = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        limit.CancelAfter(Timeout);
        try
        {
            return await request.ReadFormAsync(limit.Token);
        }
        catch (OperationCanceledException)
        {
            context.Response.StatusCode = StatusCodes.Status408RequestTimeout;
            return null;
        }
        catch (BadHttpRequestException e)
        {
            context.Response.StatusCode = e.StatusCode;
            return null;
        }
        catch (Exception e) when (e is IOException or InvalidDataException or NotSupportedException)
        {
            // The body is too large, incomplete or malformed, or its character set is UTF-7.
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return null;
        }
    }
}
