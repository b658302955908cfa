using System.Text.Encodings.Web;
using System.Text.Json;
using WeightSwarm.Node.State.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>The receivers of webhooks that have limits or fields of their own.</summary>
internal enum WebhookService
{
    Other,
    Discord,
    Gotify,
    Ntfy,
}

/// <summary>Serialises a notification for webhooks. Chat tools show <c>text</c>, and Gotify <c>message</c>.</summary>
internal static class NotificationJson
{
    // ntfy's limit for a message, and in some versions for the JSON that a template reads.
    private const int MaxBytes = 4096;

    // Discord counts characters, which are never more than the bytes.
    private const int MaxDiscordBytes = 2000;
    private const string Shortened = "… `weightswarm status --wide` shows the rest.";

    // Relaxed escaping keeps the JSON readable; it is never embedded in HTML.
    private static readonly JsonWriterOptions _options =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>
    /// Returns one JSON object in UTF-8, with the node's id and the time in Unix milliseconds. Each text is limited to
    /// 4,096 bytes. For ntfy, that limit applies to the whole object, whose lists are emptied if needed.
    /// </summary>
    public static byte[] Serialize(
        Notification notification, string node, long nowMs, WebhookService service = WebhookService.Other)
    {
        var limit = service == WebhookService.Discord ? MaxDiscordBytes : MaxBytes;
        var json = Serialize(notification, notification.Changes, node, nowMs, limit, service);
        for (; service == WebhookService.Ntfy && json.Length > MaxBytes; limit = limit * 7 / 8)
            json = Serialize(notification, new AlertChanges([], [], 0), node, nowMs, limit, service);
        return json;
    }

    private static byte[] Serialize(
        Notification notification, AlertChanges lists, string node, long nowMs, int maxTextBytes,
        WebhookService service)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, _options))
        {
            json.WriteStartObject();
            json.WriteString("schema", "weightswarm.notice/1");
            json.WriteString("text", Shorten(ChatText.Defuse(notification.Text), maxTextBytes));
            json.WriteString("title", Shorten(notification.Title, maxTextBytes));
            json.WriteString("message", Shorten(ChatText.Defuse(notification.Body), maxTextBytes));
            json.WriteString("gravity", notification.Severity.Length == 0 ? null : notification.Severity);
            // Mattermost has a field of this name with another type.
            if (service == WebhookService.Gotify) json.WriteNumber("priority", notification.Priority);
            json.WriteString("node_id", node);
            WriteTime(json, "at", nowMs);
            json.WriteStartArray("troubles");
            foreach (var diagnostic in lists.Raised.Select(alert => alert.Diagnostic).Distinct())
                Write(json, diagnostic);
            json.WriteEndArray();
            json.WriteStartArray("over");
            foreach (var diagnostic in lists.Resolved)
            {
                json.WriteStartObject();
                json.WriteString("name", diagnostic.Name);
                json.WriteString("about", diagnostic.About.Length == 0 ? null : diagnostic.About);
                json.WriteString("text", PlainText.ToPrintable(diagnostic.Text));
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
        json.WriteString("text", PlainText.ToPrintable(diagnostic.Text));
        json.WriteString("remedy", PlainText.ToPrintable(diagnostic.Remedy));
        json.WriteString("command", diagnostic.Command.Length == 0 ? null : diagnostic.Command);
        WriteTime(json, "since", diagnostic.SinceMs);
        json.WriteEndObject();
    }

    private static void WriteTime(Utf8JsonWriter json, string name, long unixMs) => json.WriteString(
        name, DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));

    /// <summary>Limits a text to a number of UTF-8 bytes, at the end of an alert so that no remedy is cut.</summary>
    private static string Shorten(string text, int maxBytes)
    {
        if (Encoding.UTF8.GetByteCount(text) <= maxBytes) return text;
        var kept = Notification.Truncate(text, maxBytes - Encoding.UTF8.GetByteCount(Shortened));
        return (kept.LastIndexOf(".\n\n", StringComparison.Ordinal) is > 0 and var end ? kept[..(end + 3)] : kept)
            + Shortened;
    }
}
