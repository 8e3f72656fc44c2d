using System.Collections.Concurrent;
using System.Text.Json;
using Google.Protobuf.Reflection;
using Sched.V1;

namespace Sched.Wire.Api.Json;

/// <summary>A message's JSON fields, derived from the proto files.</summary>
public sealed class JsonShape
{
    /// <summary>The suffix added to a field's JSON name when its value is base64-encoded binary data.</summary>
    public const string Base64Suffix = "_base64";

    private static readonly ConcurrentDictionary<MessageDescriptor, JsonShape> Known = new();

    // A descriptor copies its options on every call, and these are read for each value of a request or response.
    private static readonly ConcurrentDictionary<FieldDescriptor, Options> OptionsByField = new();
    private static readonly ConcurrentDictionary<EnumValueDescriptor, string> NamesByValue = new();

    private readonly Dictionary<string, JsonField> _byName = new(StringComparer.Ordinal);

    private JsonShape(MessageDescriptor type)
    {
        var fields = new List<JsonField>();
        Add(fields, type, []);
        Fields = fields;
        OwnFields = [.. fields.Where(static field => field.Within.Length == 0)];
        foreach (var field in fields.Where(field => !_byName.TryAdd(field.Name, field)))
        {
            RepeatedNames.Add(field.Name);
        }
    }

    /// <summary>All fields. If two have the same name, the first with a value is used.</summary>
    public IReadOnlyList<JsonField> Fields { get; }

    /// <summary>The fields that are not those of an inlined message.</summary>
    internal JsonField[] OwnFields { get; }

    internal List<string> RepeatedNames { get; } = [];

    public IEnumerable<string> Names => _byName.Keys;

    public static JsonShape Of(MessageDescriptor type) => Known.GetOrAdd(type, static type => new JsonShape(type));

    public JsonField? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>An enum value's name without the enum prefix: <c>SKIP</c> for <c>OVERLAP_SKIP</c>.</summary>
    public static string NameOf(EnumValueDescriptor value) => NamesByValue.GetOrAdd(value, static value =>
    {
        var type = JsonNamingPolicy.SnakeCaseUpper.ConvertName(value.EnumDescriptor.Name) + "_";
        return value.Name.StartsWith(type, StringComparison.Ordinal) ? value.Name[type.Length..] : value.Name;
    });

    private static void Add(List<JsonField> fields, MessageDescriptor type, FieldDescriptor[] within)
    {
        foreach (var field in type.Fields.InDeclarationOrder())
        {
            fields.Add(new JsonField(field.Name, within, field));
            if (IsInline(field))
            {
                Add(fields, field.MessageType, [.. within, field]);
            }
        }
    }

    /// <summary>
    /// Whether the fields of the given message-typed field are flattened into the enclosing JSON object.
    /// </summary>
    public static bool IsInline(FieldDescriptor field) => OptionsOf(field).IsInline;

    /// <summary>Whether the field's message type has a field with the given name.</summary>
    internal static bool HasInside(FieldDescriptor field, string name) =>
        field is { FieldType: FieldType.Message, IsMap: false } && field.MessageType.File.Package == field.File.Package
            && Of(field.MessageType).Find(name) is not null;

    /// <summary>The field whose value is accepted as shorthand for the whole message; null if none.</summary>
    internal static FieldDescriptor? ShortOf(FieldDescriptor field) => OptionsOf(field).Short;

    internal static bool IsText(FieldDescriptor field) => OptionsOf(field).IsText;

    internal static bool IsJsonValue(FieldDescriptor field) => OptionsOf(field).IsJsonValue;

    internal static bool IsVerbatim(FieldDescriptor field) => OptionsOf(field).IsVerbatim;

    internal static bool IsPositive(FieldDescriptor field) => OptionsOf(field).IsPositive;

    private static Options OptionsOf(FieldDescriptor field) =>
        OptionsByField.GetOrAdd(field, static field => new Options(field, field.GetOptions() ?? new()));

    private sealed class Options(FieldDescriptor declared, FieldOptions options)
    {
        public bool IsInline { get; } = options.GetExtension(JsonExtensions.JsonInline);

        public bool IsText { get; } = options.GetExtension(JsonExtensions.JsonText);

        public bool IsJsonValue { get; } = options.GetExtension(JsonExtensions.JsonValue);

        public bool IsVerbatim { get; } = options.GetExtension(JsonExtensions.JsonVerbatim);

        public bool IsPositive { get; } = options.GetExtension(JsonExtensions.JsonPositive);

        public FieldDescriptor? Short { get; } = options.GetExtension(JsonExtensions.JsonShort) is { Length: > 0 } name
            ? declared.MessageType.FindFieldByName(name)
            : null;
    }
}
