using System.Text.Json;
using Microsoft.AspNetCore.Http;

namespace WeightSwarm.Export.Endpoint;

/// <summary>
/// Reads the <c>cursor</c> parameter of a request for a file list. This node sends a list in one page, but some clients
/// make up a cursor from the last entry, and ask again until a page is empty.
/// </summary>
internal static class FileListCursor
{
    public const string Parameter = "cursor";

    /// <summary>Returns how many of a list's paths the client already has; 0 if it sent no cursor.</summary>
    /// <exception cref="ModelEndpointException">The cursor is malformed, or names none of the paths.</exception>
    public static int CountSkipped(HttpRequest request, IEnumerable<string> paths)
    {
        var cursor = request.Query[Parameter].ToString();
        if (cursor.Length == 0) return 0;
        var last = ReadPath(cursor);
        foreach (var (index, path) in paths.Index())
            if (path == last) return index + 1;
        // An empty page would pass a truncated list off as complete, and the first page would make the client loop.
        throw new ModelEndpointException(
            StatusCodes.Status400BadRequest, "",
            "the cursor names no entry of this file list; request the list again without a cursor");
    }

    // Hugging Face's format is base64(base64({"file_name": PATH}) + ":" + PAGE_SIZE).
    private static string? ReadPath(string cursor)
    {
        try
        {
            var position = Encoding.ASCII.GetString(Convert.FromBase64String(cursor)).Split(':')[0];
            using var json = JsonDocument.Parse(Convert.FromBase64String(position));
            return json.RootElement.GetProperty("file_name").GetString();
        }
        catch (Exception e) when (e is FormatException or JsonException or KeyNotFoundException
            or InvalidOperationException)
        {
            return null;
        }
    }
}
