using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Sched.Wire.Api.Json;

namespace Sched.Server.Http;

/// <summary>Reads request fields from a query string: <c>?queue=img&amp;labels.team=shop</c>.</summary>
internal static class QueryReader
{
    public const string NamespaceParameter = "namespace";

    /// <exception cref="JsonFieldException">A field is unknown or has an invalid value.</exception>
    public static void PopulateRequest(IQueryCollection query, IMessage request)
    {
        if (query.Count == 0)
        {
            return;
        }

        var fields = new JsonObject();
        foreach (var (name, values) in query)
        {
            // Clients send their namespace with every request, so ignore it if this request has no namespace field.
            if (name == NamespaceParameter && JsonShape.Of(request.Descriptor).Find(NamespaceParameter) is null)
            {
                continue;
            }

            // Split only at the first dot: a label name can contain more.
            var (outer, inner) = name.IndexOf('.', StringComparison.Ordinal) is var dot and > 0
                ? (name[..dot], name[(dot + 1)..])
                : (name, "");
            JsonNode? value = values.Count == 1
                ? values[0]
                : new JsonArray([.. values.Select(JsonNode? (each) => each)]);
            if (inner.Length == 0)
            {
                fields[outer] = value;
            }
            else if ((fields[outer] ??= new JsonObject()) is JsonObject map)
            {
                map[inner] = value;
            }
        }

        JsonReader.Read(JsonSerializer.SerializeToElement(fields), request);
    }
}
