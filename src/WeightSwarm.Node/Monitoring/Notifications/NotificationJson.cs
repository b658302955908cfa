using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using WeightSwarm.Node.Monitoring.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Serialises a notification for webhooks. Chat tools display its <c>text</c> field.</summary>
internal static partial class NotificationJson
{
    // Relaxed escaping keeps the JSON readable; it is never embedded in HTML.
    private static readonly JsonWriterOptions _options =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns one JSON object in UTF-8, with the node's id and the time given in Unix milliseconds.</summary>
    public static byte[] Serialize(Notification notice, string node, long nowMs)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, _options))
        {
            json.WriteStartObject();
            json.WriteString("schema", "weightswarm.notice/1");
            json.WriteString("text", StripMentions(notice.Text));
            json.WriteString("title", notice.Title);
            json.WriteString("gravity", notice.Severity.Length == 0 ? null : notice.Severity);
            json.WriteString("node_id", node);
            WriteTime(json, "at", nowMs);
            json.WriteStartArray("troubles");
            foreach (var diagnostic in notice.Changes.Raised.Select(alert => alert.Diagnostic).Distinct())
                Write(json, diagnostic);
            json.WriteEndArray();
            json.WriteStartArray("over");
            foreach (var diagnostic in notice.Changes.Resolved)
            {
                json.WriteStartObject();
                json.WriteString("name", diagnostic.Name);
                json.WriteString("about", diagnostic.About.Length == 0 ? null : diagnostic.About);
                json.WriteString("text", diagnostic.Text);
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteEndObject();
        }
        return buffer.ToArray();
    }

    private static void Write(Utf8JsonWriter json, Diagnostic diagnostic)
    {
        json.WriteStartObject();
        json.WriteString("name", diagnostic.Kind.Name);
        json.WriteString("gravity", SeverityText.Format(diagnostic.Kind.Severity));
        json.WriteString("about", diagnostic.About.Length == 0 ? null : diagnostic.About);
        json.WriteString("text", diagnostic.Text);
        json.WriteString("remedy", diagnostic.Remedy);
        json.WriteString("command", diagnostic.Command.Length == 0 ? null : diagnostic.Command);
        WriteTime(json, "since", diagnostic.SinceMs);
        json.WriteEndObject();
    }

    private static void WriteTime(Utf8JsonWriter json, string name, long unixMs) => json.WriteString(
        name, DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));

    /// <summary>Defuses chat links and mentions, so that an untrusted name cannot notify a whole team.</summary>
    private static string StripMentions(string text) =>
        MentionRegex().Replace(text, "").Replace('<', '‹').Replace('>', '›');

    [GeneratedRegex("@(?=everyone|here|channel|all\\b)", RegexOptions.IgnoreCase)]
    private static partial Regex MentionRegex();
}
