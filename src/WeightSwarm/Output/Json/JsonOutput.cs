using System.Buffers;
using System.Text.Encodings.Web;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using WeightSwarm.V1;
using FieldType = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace WeightSwarm.Cli.Output.Json;

/// <summary>Prints a protobuf message as JSON, by the rules in json_options.proto.</summary>
internal sealed class JsonOutput(Utf8JsonWriter writer, ArrayBufferWriter<byte> buffer, TextWriter destination)
{
    private const int MaxBufferedBytes = 16_000;

    // Relaxed escaping keeps the output readable; it is never embedded in HTML.
    private static readonly JsonWriterOptions _options =
        new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    private readonly Dictionary<Type, Schema> _schemas = [];
    private readonly Stack<List<Member>> _spareLists = [];

    /// <summary>A message type, with what would otherwise be looked up for each of thousands of messages.</summary>
    private sealed class Schema(DescriptorProto proto)
    {
        public DescriptorProto Proto => proto;
        public Field[] Fields { get; } = [.. proto.Field.Select(each => new Field(each, proto))];
        public int[] Numbers { get; } = [.. proto.Field.Select(each => each.Number)];
    }

    private sealed class Field(FieldDescriptorProto proto, DescriptorProto owner)
    {
        public FieldDescriptorProto Proto => proto;
        public JsonFieldOptions Options { get; } = proto.GetJsonOptions();
        public JsonEncodedText[] Path { get; } = [.. proto.GetKey().Split('.').Select(k => JsonEncodedText.Encode(k))];
        public bool IsNullIfEmpty { get; } = proto.IsNullIfEmpty();
        public bool IsRepeated { get; } = proto.IsRepeated();
        public Schema MessageType => field ??= new Schema(proto.GetMessageType());

        // The indexes of the fields that these options name; -1 for none.
        public int OnlyIf { get; } = Find(owner, proto.GetJsonOptions().OnlyIf);
        public int NullUnless { get; } = Find(owner, proto.GetJsonOptions().NullUnless);

        private static int Find(DescriptorProto type, string name) =>
            name.Length == 0 ? -1 : type.Field.Index().First(each => each.Item.Name == name).Index;
    }

    /// <summary>
    /// A key with a field of a message, or else with inner members or null. <c>Value</c> is the first item of a
    /// repeated field. The others are decoded only as they are written, so that a long list is never in memory.
    /// </summary>
    private readonly record struct Member(
        JsonEncodedText Key, List<Member>? Inner, Field? Field = null, ReadOnlyMemory<byte> Message = default,
        WireField Value = default);

    /// <summary>Writes one object. The command's name selects the schema if the message has several.</summary>
    public static void Write(TextWriter destination, IMessage message, string command = "")
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, _options);
        var output = new JsonOutput(writer, buffer, destination);
        var type = output.GetSchema(message);
        writer.WriteStartObject();
        if (type.Proto.GetSchemas() is [var first, ..] schemas)
            writer.WriteString("schema", $"weightswarm.{(schemas.Contains(command) ? command : first)}/1");
        output.WriteMembers(output.AddFields([], type, message.ToByteArray(), message));
        writer.WriteEndObject();
        output.Flush();
        destination.Write('\n');
    }

    private Schema GetSchema(IMessage message) => _schemas.TryGetValue(message.GetType(), out var known) ? known
        : _schemas[message.GetType()] = new Schema(JsonSchemas.Messages[message.GetType().Name]);

    private List<Member> TakeList() => _spareLists.TryPop(out var spare) ? spare : [];

    private List<Member> AddFields(
        List<Member> json, Schema type, ReadOnlyMemory<byte> message, IMessage? parsed = null)
    {
        Span<WireField> values = stackalloc WireField[type.Fields.Length];
        ReadFields(type, message.Span, values);
        for (var i = 0; i < values.Length; i++)
        {
            var (field, options, value) = (type.Fields[i], type.Fields[i].Options, values[i]);
            if (options.Hidden || IsAbsent(values, field.OnlyIf) || (options.OmitEmpty && value.IsAbsent)) continue;
            var isNull = IsAbsent(values, field.NullUnless) || (value.IsAbsent && field.IsNullIfEmpty);
            if (options.Flatten)
            {
                if (!isNull) AddFields(json, field.MessageType, value.GetBytes(message));
                continue;
            }
            var (parent, key) = (GetParent(json, field.Path), field.Path[^1]);
            if (isNull) parent.Add(new Member(key, Inner: null));
            else if (field.Proto.Type == FieldType.Message && !field.IsRepeated)
                parent.Add(new Member(key, AddFields(TakeList(), field.MessageType, value.GetBytes(message))));
            else parent.Add(new Member(key, Inner: null, field, message, value));
        }
        return JsonExtras.Compute(type.Proto.Name, message.Span, parsed) is { } extras
            ? AddFields(json, GetSchema(extras), extras.ToByteArray()) : json;

        static bool IsAbsent(Span<WireField> values, int index) => index >= 0 && values[index].IsAbsent;
    }

    /// <summary>
    /// Finds the first value of each field. Protobuf does not serialise empty fields, so exactly those stay absent.
    /// Skips a newer daemon's unknown fields.
    /// </summary>
    private static void ReadFields(Schema type, ReadOnlySpan<byte> message, Span<WireField> values)
    {
        values.Clear();
        for (var value = WireField.Read(message, 0); !value.IsAbsent; value = WireField.Read(message, value.End))
            if (type.Numbers.AsSpan().IndexOf(value.Number) is >= 0 and var at && values[at].IsAbsent)
                values[at] = value;
    }

    /// <summary>Returns the members of the object in which a path ends, creating it if necessary.</summary>
    private List<Member> GetParent(List<Member> json, JsonEncodedText[] path)
    {
        foreach (var outer in path.AsSpan(..^1))
        {
            var at = json.Count - 1;
            while (at >= 0 && !json[at].Key.Equals(outer)) at--;
            var inner = (at < 0 ? null : json[at].Inner) ?? TakeList();
            if (at < 0) json.Add(new Member(outer, inner));
            else json[at] = new Member(outer, inner);
            json = inner;
        }
        return json;
    }

    private void WriteMembers(List<Member> members)
    {
        foreach (var (key, inner, field, message, value) in members)
        {
            writer.WritePropertyName(key);
            if (inner is not null) WriteObject(inner);
            else if (field is null) writer.WriteNullValue();
            else if (field.IsRepeated) WriteArray(field, message, value);
            else WriteValue(field, value.Bits, value.GetBytes(message));
        }
    }

    // The items of a field are serialised consecutively.
    private void WriteArray(Field field, ReadOnlyMemory<byte> message, WireField first)
    {
        writer.WriteStartArray();
        for (var item = first; item.Number == field.Proto.Number; item = WireField.Read(message.Span, item.End))
            WriteValue(field, item.Bits, item.GetBytes(message));
        writer.WriteEndArray();
    }

    private void WriteObject(List<Member> members)
    {
        writer.WriteStartObject();
        WriteMembers(members);
        writer.WriteEndObject();
        members.Clear();
        _spareLists.Push(members);
        if (buffer.WrittenCount + writer.BytesPending >= MaxBufferedBytes) Flush();
    }

    private void WriteValue(Field field, ulong bits, ReadOnlyMemory<byte> bytes)
    {
        switch (field.Proto.Type)
        {
            case FieldType.Message: WriteObject(AddFields(TakeList(), field.MessageType, bytes)); break;
            case FieldType.String: writer.WriteStringValue(bytes.Span); break;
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

    private void Flush()
    {
        writer.Flush();
        var text = ArrayPool<char>.Shared.Rent(buffer.WrittenCount);
        destination.Write(text, 0, Encoding.UTF8.GetChars(buffer.WrittenSpan, text));
        ArrayPool<char>.Shared.Return(text);
        buffer.ResetWrittenCount();
    }
}
