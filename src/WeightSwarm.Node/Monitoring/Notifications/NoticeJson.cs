using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.RegularExpressions;
using WeightSwarm.Node.Monitoring.Diagnostics;

namespace WeightSwarm.Node.Monitoring.Notifications;

/// <summary>Serialises a notification for webhooks. Chat tools display its <c>text</c> field.</summary>
internal static partial class NoticeJson
{
    // Relaxed escaping keeps the JSON readable; it is never embedded in HTML.
    private static readonly JsonWriterOptions _options =
        new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns one JSON object in UTF-8, with the node's id and the time given in Unix milliseconds.</summary>
    public static byte[] Of(Notice notice, string node, long nowMs)
    {
        using var buffer = new MemoryStream();
        using (var json = new Utf8JsonWriter(buffer, _options))
        {
            json.WriteStartObject();
            json.WriteString("schema", "weightswarm.notice/1");
            json.WriteString("text", Quiet(notice.Text));
            json.WriteString("title", notice.Title);
            json.WriteString("gravity", notice.Gravity.Length == 0 ? null : notice.Gravity);
            json.WriteString("node_id", node);
            WriteTime(json, "at", nowMs);
            json.WriteStartArray("troubles");
            foreach (var trouble in notice.News.Begun.Select(matter => matter.Trouble).Distinct()) Write(json, trouble);
            json.WriteEndArray();
            json.WriteStartArray("over");
            foreach (var trouble in notice.News.Over)
            {
                json.WriteStartObject();
                json.WriteString("name", trouble.Name);
                json.WriteString("about", trouble.About.Length == 0 ? null : trouble.About);
                json.WriteString("text", trouble.Text);
                json.WriteEndObject();
            }
            json.WriteEndArray();
            json.WriteEndObject();
        }
        return buffer.ToArray();
    }

    private static void Write(Utf8JsonWriter json, Trouble trouble)
    {
        json.WriteStartObject();
        json.WriteString("name", trouble.Kind.Name);
        json.WriteString("gravity", TroubleWords.Of(trouble.Kind.Gravity));
        json.WriteString("about", trouble.About.Length == 0 ? null : trouble.About);
        json.WriteString("text", trouble.Text);
        json.WriteString("remedy", trouble.Remedy);
        json.WriteString("command", trouble.Command.Length == 0 ? null : trouble.Command);
        WriteTime(json, "since", trouble.SinceMs);
        json.WriteEndObject();
    }

    private static void WriteTime(Utf8JsonWriter json, string name, long unixMs) => json.WriteString(
        name, DateTimeOffset.FromUnixTimeMilliseconds(unixMs)
            .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture));

    /// <summary>Defuses chat links and mentions, so that an untrusted name cannot notify a whole team.</summary>
    private static string Quiet(string text) => Call().Replace(text, "").Replace('<', '‹').Replace('>', '›');

    [GeneratedRegex("@(?=everyone|here|channel|all\\b)", RegexOptions.IgnoreCase)]
    private static partial Regex Call();
}
