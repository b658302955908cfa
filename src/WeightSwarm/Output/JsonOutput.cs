using System.Text.Encodings.Web;

namespace WeightSwarm.Cli.Output;

/// <summary>Writes JSON output: snake_case keys, sizes in bytes, times in ISO 8601 UTC, null for unknown.</summary>
internal static class JsonOutput
{
    // Relaxed escaping keeps the output readable; it is never embedded in HTML.
    private static readonly JsonWriterOptions _options =
        new() { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Writes an object that starts with its schema, such as <c>weightswarm.ls/1</c>.</summary>
    public static void Write(TextWriter destination, string schema, Action<Utf8JsonWriter> fields) =>
        WriteDocument(destination, writer =>
        {
            writer.WriteString("schema", $"weightswarm.{schema}/1");
            fields(writer);
        });

    public static void WriteError(
        TextWriter destination, string code, string message, IReadOnlyList<string> details) =>
        WriteDocument(destination, writer =>
        {
            writer.WriteStartObject("error");
            writer.WriteString("code", code);
            writer.WriteString("message", message);
            if (details.Count > 0) writer.WriteStrings("details", details);
            writer.WriteEndObject();
        });

    /// <summary>Writes an object, or null if <paramref name="item"/> is null.</summary>
    public static void WriteObject<T>(
        this Utf8JsonWriter writer, string name, T? item, Action<Utf8JsonWriter, T> fields) where T : class
    {
        if (item is null)
        {
            writer.WriteNull(name);
            return;
        }
        writer.WriteStartObject(name);
        fields(writer, item);
        writer.WriteEndObject();
    }

    public static void WriteObjects<T>(
        this Utf8JsonWriter writer, string name, IEnumerable<T> items, Action<Utf8JsonWriter, T> fields)
    {
        writer.WriteStartArray(name);
        foreach (var item in items)
        {
            writer.WriteStartObject();
            fields(writer, item);
            writer.WriteEndObject();
        }
        writer.WriteEndArray();
    }

    public static void WriteStrings(this Utf8JsonWriter writer, string name, IEnumerable<string> items)
    {
        writer.WriteStartArray(name);
        foreach (var item in items) writer.WriteStringValue(item);
        writer.WriteEndArray();
    }

    /// <summary>Writes a string, or null if it is empty, which the daemon's replies use for "none".</summary>
    public static void WriteOptional(this Utf8JsonWriter writer, string name, string value) =>
        writer.WriteString(name, value.Length == 0 ? null : value);

    /// <summary>Writes a number, or null for 0, which the daemon's replies use for "none".</summary>
    public static void WriteOptional(this Utf8JsonWriter writer, string name, uint value) =>
        writer.WriteNullable(name, value > 0 ? value : null);

    public static void WriteNullable(this Utf8JsonWriter writer, string name, decimal? value)
    {
        if (value is { } number) writer.WriteNumber(name, number);
        else writer.WriteNull(name);
    }

    /// <summary>Writes Unix milliseconds as an ISO 8601 time, or null for 0, which means "unknown".</summary>
    public static void WriteTime(this Utf8JsonWriter writer, string name, ulong unixMs) =>
        writer.WriteString(name, unixMs == 0 ? null : DisplayFormatter.FormatIsoTime(unixMs));

    private static void WriteDocument(TextWriter destination, Action<Utf8JsonWriter> fields)
    {
        using var buffer = new MemoryStream();
        using (var writer = new Utf8JsonWriter(buffer, _options))
        {
            writer.WriteStartObject();
            fields(writer);
            writer.WriteEndObject();
        }
        destination.Write(Encoding.UTF8.GetString(buffer.GetBuffer(), 0, (int)buffer.Length));
        destination.Write('\n');
    }
}
