using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Sched.Wire.Api.Json;

namespace Sched.Server.Http;

/// <summary>Generates the OpenAPI 3.1 description of the HTTP API from the proto files.</summary>
internal static class OpenApiGenerator
{
    public static byte[] GenerateJson()
    {
        var page = new Page(ProtocolComments.Read());
        return JsonSerializer.SerializeToUtf8Bytes(page.Write());
    }

    private sealed class Page(IReadOnlyDictionary<string, string> comments)
    {
        private const string JsonMediaType = "application/json";
        private const string EventStreamDescription =
            "Server-sent events. The schema describes their data. An event named 'error' has an 'ItemError'.";

        private readonly JsonObject _schemas = [];

        public JsonObject Write()
        {
            var paths = new JsonObject();
            foreach (var route in HttpRoute.AllRoutes)
            {
                paths[route.PathTemplate] ??= new JsonObject();
                paths[route.PathTemplate]![route.HttpVerb.ToLowerInvariant()] = Operation(route);
            }

            return new JsonObject
            {
                ["openapi"] = "3.1.0",
                ["info"] = new JsonObject
                {
                    ["title"] = "Sched",
                    ["version"] = "v1",
                    ["description"] = "Every non-2xx response has an 'ItemError' body.",
                },
                ["security"] = new JsonArray(new JsonObject { ["token"] = new JsonArray() }),
                ["paths"] = paths,
                ["components"] = new JsonObject
                {
                    ["securitySchemes"] = new JsonObject
                    {
                        ["token"] = new JsonObject { ["type"] = "http", ["scheme"] = "bearer" },
                    },
                    ["schemas"] = _schemas,
                },
            };
        }

        private JsonObject Operation(HttpRoute route)
        {
            var inPath =
                route.PathTemplate.Split('/').Select(HttpRoute.GetSegmentFieldName).OfType<string>().ToHashSet();
            var parameters = new JsonArray();
            foreach (var field in JsonShape.Of(route.RpcMethod.InputType).Fields)
            {
                if (inPath.Contains(field.Name) || IsInQuery(route, field))
                {
                    parameters.Add(AddDescription(field.Field, new JsonObject
                    {
                        ["name"] = field.Name,
                        ["in"] = inPath.Contains(field.Name) ? "path" : "query",
                        ["required"] = inPath.Contains(field.Name),
                        ["schema"] = CreateFieldSchema(field.Field),
                    }));
                }
            }

            var operation = new JsonObject
            {
                ["operationId"] = route.RpcMethod.Name,
                ["description"] = comments.GetValueOrDefault(route.RpcMethod.Name, ""),
                ["parameters"] = parameters,
                ["responses"] = new JsonObject
                {
                    ["200"] = new JsonObject
                    {
                        ["description"] = route.IsEventStream ? EventStreamDescription : "",
                        ["content"] = route.IsEventStream
                            ? CreateContent(route.RpcMethod.OutputType, EventStreamWriter.ContentType)
                            : route.RpcMethod.IsServerStreaming
                            ? new JsonObject { ["application/octet-stream"] = new JsonObject() }
                            : CreateContent(route.RpcMethod.OutputType),
                    },
                    ["default"] = new JsonObject
                    {
                        ["description"] = "The request was rejected.",
                        ["content"] = CreateContent(V1.ItemError.Descriptor),
                    },
                },
            };
            if (route.BodyField.Length > 0)
            {
                operation["requestBody"] = new JsonObject
                {
                    ["content"] = CreateContent(route.BodyField == "*"
                        ? route.RpcMethod.InputType
                        : route.RpcMethod.InputType.FindFieldByName(route.BodyField).MessageType),
                };
            }

            return operation;
        }

        // For a request with a body, only the namespace is in the query string.
        private static bool IsInQuery(HttpRoute route, JsonField field) =>
            field.Name != route.BodyField && !JsonShape.IsInline(field.Field)
            && (route.BodyField.Length == 0 || field.Name == "namespace");

        private JsonObject CreateContent(MessageDescriptor type, string mediaType = JsonMediaType) => new()
        {
            [mediaType] = new JsonObject { ["schema"] = CreateSchemaReference(type) },
        };

        private JsonObject CreateSchemaReference(MessageDescriptor type)
        {
            if (!_schemas.ContainsKey(type.Name))
            {
                // Register the schema before visiting its fields, because messages can be recursive.
                var properties = new JsonObject();
                var schema = new JsonObject
                {
                    ["type"] = "object",
                    ["description"] = comments.GetValueOrDefault(type.Name, ""),
                    ["properties"] = properties,
                };
                _schemas[type.Name] = schema;
                foreach (var field in JsonShape.Of(type).Fields.Where(static field => !JsonShape.IsInline(field.Field)))
                {
                    properties.TryAdd(field.Name, AddDescription(field.Field, CreateFieldSchema(field.Field)));
                    if (field.Field.FieldType == FieldType.Bytes)
                    {
                        properties.TryAdd(field.Name + JsonShape.Base64Suffix, new JsonObject { ["type"] = "string" });
                    }
                }
            }

            return new JsonObject { ["$ref"] = $"#/components/schemas/{type.Name}" };
        }

        private JsonObject AddDescription(FieldDescriptor field, JsonObject schema)
        {
            var comment = comments.GetValueOrDefault($"{field.ContainingType.Name}.{field.Name}");
            var range = new V1.DeclaredRanges(field).ToString();
            if ($"{comment} {(range.Length > 0 ? $"Range: {range}." : "")}".Trim() is { Length: > 0 } description)
            {
                schema["description"] = description;
            }

            return schema;
        }

        private JsonObject CreateFieldSchema(FieldDescriptor field) => AddBounds(field, field switch
        {
            { IsMap: true } => new JsonObject
            {
                ["type"] = "object",
                ["additionalProperties"] = CreateElementSchema(field.MessageType.FindFieldByNumber(2)),
            },
            { IsRepeated: true } => new JsonObject { ["type"] = "array", ["items"] = CreateElementSchema(field) },
            _ => CreateElementSchema(field),
        });

        // JSON Schema has no keywords for durations and sizes in bytes, so only the description gives their ranges.
        private static JsonObject AddBounds(FieldDescriptor field, JsonObject schema)
        {
            var ranges = new V1.DeclaredRanges(field);
            var (minKeyword, maxKeyword, range) = field switch
            {
                { IsMap: true } => ("minProperties", "maxProperties", ranges.Length),
                { IsRepeated: true } => ("minItems", "maxItems", ranges.Length),
                { FieldType: FieldType.String } => ("minLength", "maxLength", ranges.Length),
                _ => ("minimum", "maximum", ranges.Number),
            };
            if (range is var (min, max))
            {
                (schema[minKeyword], schema[maxKeyword]) = (min, max);
            }

            return schema;
        }

        private JsonObject CreateElementSchema(FieldDescriptor field) => field.FieldType switch
        {
            FieldType.Bool => new JsonObject { ["type"] = "boolean" },
            FieldType.Int32 or FieldType.SInt32 => new JsonObject { ["type"] = "integer" },
            FieldType.Int64 => new JsonObject { ["type"] = "string", ["pattern"] = "^-?[0-9]+$" },
            FieldType.Bytes => [], // A string, or any JSON.
            FieldType.Enum => new JsonObject
            {
                ["type"] = "string",
                ["enum"] = new JsonArray([.. field.EnumType.Values.Where(static value => value.Number > 0)
                    .Select(static value => (JsonNode)JsonShape.NameOf(value))]),
            },
            FieldType.Message when field.MessageType == Timestamp.Descriptor =>
                new JsonObject { ["type"] = "string", ["format"] = "date-time" },
            FieldType.Message when field.MessageType == Duration.Descriptor =>
                new JsonObject { ["type"] = "string", ["examples"] = new JsonArray("1h30m") },
            FieldType.Message when field.MessageType == FieldMask.Descriptor => new JsonObject { ["type"] = "string" },
            FieldType.Message => CreateSchemaReference(field.MessageType),
            _ => new JsonObject { ["type"] = "string" },
        };
    }
}
