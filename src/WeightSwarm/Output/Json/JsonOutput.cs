using System.Buffers;
using System.Text.Encodings.Web;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace WeightSwarm.Cli.Output.Json;

/// <summary>Prints a protobuf message as JSON, by the rules in json_options.proto.</summary>
internal static class JsonOutput
{
    // Relaxed escaping keeps the output readable; it is never embedded in HTML.
    private static readonly JsonWriterOptions _options =
        new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Writes one object. The command's name selects the schema if the message has several.</summary>
    public static void Write(TextWriter destination, IMessage message, string command = "")
    {
        var json = new JsonObject();
        if (GetDescriptor(message).GetSchemas() is [var first, ..] schemas)
            json["schema"] = $"weightswarm.{(schemas.Contains(command) ? command : first)}/1";
        AddFields(json, GetDescriptor(message), message.ToByteString());
        var buffer = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(buffer, _options)) json.WriteTo(writer);
        destination.Write(Encoding.UTF8.GetString(buffer.WrittenSpan));
        destination.Write('\n');
    }

    private static DescriptorProto GetDescriptor(IMessage message) => JsonSchemas.Messages[message.GetType().Name];

    private static JsonObject AddFields(JsonObject json, DescriptorProto type, ByteString message)
    {
        // Protobuf does not serialise empty fields, so the lookup has exactly those that are not empty.
        var values = ReadFields(type, message).ToLookup(field => field.Name, field => field.Value);
        foreach (var field in type.Field)
        {
            var options = field.GetJsonOptions();
            if (options.Hidden || IsEmpty(options.OnlyIf) || options.OmitEmpty && IsEmpty(field.Name)) continue;
            var isNull = IsEmpty(options.NullUnless) || IsEmpty(field.Name) && field.IsNullIfEmpty();
            var items = values[field.Name];
            if (!options.Flatten) Add(json, field.GetKey(), isNull ? null : ConvertField(field, items));
            else if (!isNull) AddFields(json, field.GetMessageType(), ToBytes(items.LastOrDefault()));
        }
        return JsonExtras.Compute(type.Name, message) is { } extras
            ? AddFields(json, GetDescriptor(extras), extras.ToByteString()) : json;

        bool IsEmpty(string name) => name.Length > 0 && !values.Contains(name);
    }

    private static void Add(JsonObject json, string key, JsonNode? value)
    {
        if (key.Split('.', 2) is [var outer, var inner])
            Add((json[outer] ??= new JsonObject()).AsObject(), inner, value);
        else json.Add(key, value);
    }

    private static JsonNode ConvertField(FieldDescriptorProto field, IEnumerable<object> values) => field.IsRepeated()
        ? new JsonArray([.. values.Select(value => ConvertValue(field, value))])
        : ConvertValue(field, values.LastOrDefault());

    /// <summary>Converts a value from <see cref="ReadFields"/>; null stands for the type's default.</summary>
    private static JsonNode ConvertValue(FieldDescriptorProto field, object? value)
    {
        var bits = value as ulong? ?? 0;
        return field.Type switch
        {
            FieldType.Message => AddFields([], field.GetMessageType(), ToBytes(value)),
            FieldType.String => ToBytes(value).ToStringUtf8(),
            FieldType.Bool => bits != 0,
            FieldType.Double => BitConverter.UInt64BitsToDouble(bits),
            FieldType.Uint64 when field.GetJsonOptions().Time => DisplayFormatter.FormatIsoTime(bits),
            FieldType.Uint32 or FieldType.Uint64 => bits,
            FieldType.Int32 or FieldType.Int64 => (long)bits,
            // ZigZag encoding.
            FieldType.Sint32 or FieldType.Sint64 => (long)(bits >> 1) ^ -(long)(bits & 1),
            _ => throw new NotSupportedException($"{field.Name} has the type {field.Type}, which has no JSON form"),
        };
    }

    private static ByteString ToBytes(object? value) => value as ByteString ?? ByteString.Empty;

    /// <summary>Reads each value as a ulong or a ByteString. Skips a newer daemon's unknown fields.</summary>
    private static IEnumerable<(string Name, object Value)> ReadFields(DescriptorProto type, ByteString message)
    {
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            var field = type.Field.FirstOrDefault(field => field.Number == WireFormat.GetTagFieldNumber(tag));
            if (field is null) input.SkipLastField();
            else yield return (field.Name, ReadValue(input, tag));
        }
    }

    private static object ReadValue(CodedInputStream input, uint tag) => WireFormat.GetTagWireType(tag) switch
    {
        WireFormat.WireType.Varint => input.ReadUInt64(),
        WireFormat.WireType.Fixed64 => input.ReadFixed64(),
        WireFormat.WireType.Fixed32 => (ulong)input.ReadFixed32(),
        _ => input.ReadBytes(),
    };
}
