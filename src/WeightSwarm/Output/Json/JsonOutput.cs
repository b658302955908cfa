using System.Buffers;
using System.Collections.Concurrent;
using System.Text.Encodings.Web;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using WeightSwarm.V1;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace WeightSwarm.Cli.Output.Json;

/// <summary>Prints a protobuf message as JSON, by the rules in json_options.proto.</summary>
internal static class JsonOutput
{
    private const int MaxBufferedBytes = 16_000;

    // Relaxed escaping keeps the output readable; it is never embedded in HTML.
    private static readonly JsonWriterOptions _options =
        new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private static readonly ConcurrentDictionary<string, Field[]> _fields = new();

    /// <summary>A field, with what would otherwise be looked up again for each of thousands of messages.</summary>
    private sealed class Field(FieldDescriptorProto proto)
    {
        public FieldDescriptorProto Proto => proto;
        public int Number { get; } = proto.Number;
        public JsonFieldOptions Options { get; } = proto.GetJsonOptions();
        public string[] Path { get; } = proto.GetKey().Split('.');
        public bool IsNullIfEmpty { get; } = proto.IsNullIfEmpty();
        public DescriptorProto MessageType => field ??= proto.GetMessageType();
    }

    /// <summary>
    /// A key with a field's value from <see cref="ReadFields"/>, or else with a list of members or null. A repeated
    /// field is decoded only as it is written, so that a long list is never in memory.
    /// </summary>
    private readonly record struct Member(string Key, Field? Field, object? Value);

    /// <summary>Writes one object. The command's name selects the schema if the message has several.</summary>
    public static void Write(TextWriter destination, IMessage message, string command = "")
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, _options);
        writer.WriteStartObject();
        if (GetDescriptor(message).GetSchemas() is [var first, ..] schemas)
            writer.WriteString("schema", $"weightswarm.{(schemas.Contains(command) ? command : first)}/1");
        WriteMembers(writer, AddFields([], GetDescriptor(message), message.ToByteString()), Flush);
        writer.WriteEndObject();
        Flush(0);
        destination.Write('\n');

        void Flush(int minBytes)
        {
            if (buffer.WrittenCount + writer.BytesPending < minBytes) return;
            writer.Flush();
            destination.Write(Encoding.UTF8.GetString(buffer.WrittenSpan));
            buffer.ResetWrittenCount();
        }
    }

    private static DescriptorProto GetDescriptor(IMessage message) => JsonSchemas.Messages[message.GetType().Name];

    private static List<Member> AddFields(List<Member> json, DescriptorProto type, ByteString message)
    {
        var fields = _fields.GetOrAdd(type.Name, static (_, each) => [.. each.Field.Select(f => new Field(f))], type);
        var values = ReadFields(fields, message);
        json.EnsureCapacity(fields.Length);
        for (var i = 0; i < fields.Length; i++)
        {
            var (field, options, value) = (fields[i], fields[i].Options, values[i]);
            if (options.Hidden || IsEmpty(options.OnlyIf) || options.OmitEmpty && value is null) continue;
            var isNull = IsEmpty(options.NullUnless) || value is null && field.IsNullIfEmpty;
            if (options.Flatten)
            {
                if (!isNull) AddFields(json, field.MessageType, ToBytes(value));
            }
            else if (isNull) Add(json, field.Path, null, null);
            else if (field.Proto.Type == FieldType.Message && !field.Proto.IsRepeated())
                Add(json, field.Path, null, AddFields([], field.MessageType, ToBytes(value)));
            else Add(json, field.Path, field, value);
        }
        return JsonExtras.Compute(type.Name, message) is { } extras
            ? AddFields(json, GetDescriptor(extras), extras.ToByteString()) : json;

        bool IsEmpty(string name) => name.Length > 0 && values[FindField(fields, name)] is null;
    }

    private static int FindField(Field[] fields, string name) => Array.FindIndex(fields, f => f.Proto.Name == name);

    private static void Add(List<Member> json, string[] path, Field? field, object? value)
    {
        foreach (var outer in path.AsSpan(..^1))
        {
            var at = json.FindLastIndex(member => member.Key == outer);
            var inner = at >= 0 && json[at].Value is List<Member> known ? known : [];
            if (at < 0) json.Add(new Member(outer, null, inner));
            else json[at] = new Member(outer, null, inner);
            json = inner;
        }
        json.Add(new Member(path[^1], field, value));
    }

    private static void WriteMembers(Utf8JsonWriter writer, List<Member> members, Action<int> flush)
    {
        foreach (var (key, field, value) in members)
        {
            writer.WritePropertyName(key);
            if (value is List<Member> inner) WriteObject(writer, inner, flush);
            else if (field is null) writer.WriteNullValue();
            else if (!field.Proto.IsRepeated()) WriteValue(writer, field, value, flush);
            else
            {
                writer.WriteStartArray();
                foreach (var item in value as List<object> ?? []) WriteValue(writer, field, item, flush);
                writer.WriteEndArray();
            }
        }
    }

    private static void WriteObject(Utf8JsonWriter writer, List<Member> members, Action<int> flush)
    {
        writer.WriteStartObject();
        WriteMembers(writer, members, flush);
        writer.WriteEndObject();
        flush(MaxBufferedBytes);
    }

    /// <summary>Writes a value from <see cref="ReadFields"/>; null stands for the type's default.</summary>
    private static void WriteValue(Utf8JsonWriter writer, Field field, object? value, Action<int> flush)
    {
        var bits = value as ulong? ?? 0;
        switch (field.Proto.Type)
        {
            case FieldType.Message: WriteObject(writer, AddFields([], field.MessageType, ToBytes(value)), flush); break;
            case FieldType.String: writer.WriteStringValue(ToBytes(value).Span); break;
            case FieldType.Bool: writer.WriteBooleanValue(bits != 0); break;
            case FieldType.Double: writer.WriteNumberValue(BitConverter.UInt64BitsToDouble(bits)); break;
            case FieldType.Uint64 when field.Options.Time:
                writer.WriteStringValue(DisplayFormatter.FormatIsoTime(bits));
                break;
            case FieldType.Uint32 or FieldType.Uint64: writer.WriteNumberValue(bits); break;
            case FieldType.Int32 or FieldType.Int64: writer.WriteNumberValue((long)bits); break;
            case FieldType.Sint32 or FieldType.Sint64:
                // ZigZag encoding.
                writer.WriteNumberValue((long)(bits >> 1) ^ -(long)(bits & 1));
                break;
            default:
                throw new NotSupportedException(
                    $"{field.Proto.Name} has the type {field.Proto.Type}, which has no JSON form");
        }
    }

    private static ByteString ToBytes(object? value) => value as ByteString ?? ByteString.Empty;

    /// <summary>
    /// Reads each field as a ulong, a ByteString or a list of them. Protobuf does not serialise empty fields, so
    /// exactly those are null. Skips a newer daemon's unknown fields.
    /// </summary>
    private static object?[] ReadFields(Field[] fields, ByteString message)
    {
        var values = new object?[fields.Length];
        using var input = message.CreateCodedInput();
        while (input.ReadTag() is not 0 and var tag)
        {
            var at = 0;
            while (at < fields.Length && fields[at].Number != WireFormat.GetTagFieldNumber(tag)) at++;
            if (at == fields.Length) input.SkipLastField();
            else if (!fields[at].Proto.IsRepeated()) values[at] = ReadValue(input, tag);
            else ((List<object>)(values[at] ??= new List<object>())).Add(ReadValue(input, tag));
        }
        return values;
    }

    private static object ReadValue(CodedInputStream input, uint tag) => WireFormat.GetTagWireType(tag) switch
    {
        WireFormat.WireType.Varint => input.ReadUInt64(),
        WireFormat.WireType.Fixed64 => input.ReadFixed64(),
        WireFormat.WireType.Fixed32 => (ulong)input.ReadFixed32(),
        _ => input.ReadBytes(),
    };
}
