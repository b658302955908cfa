using System.Collections.Immutable;
using System.Text.Json;
using WeightSwarm.Core.Common.Names;
using WeightSwarm.Core.Content.Metadata;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Networking.HuggingFace;

/// <summary>Parses the JSON replies of a hub, which are untrusted input.</summary>
internal static class HubJson
{
    // 16 TiB. Even the maximum number of files of this size adds up to less than 2^63.
    private const long MaxFileBytes = 1L << 44;

    /// <summary>Parses a reply in which every string can be read.</summary>
    /// <exception cref="JsonException">The reply is not JSON, or has invalid UTF-8 or an unpaired
    /// surrogate.</exception>
    public static JsonDocument Parse(ReadOnlyMemory<byte> body)
    {
        // JsonDocument decodes strings only on access, and then throws InvalidOperationException.
        try
        {
            for (var reader = new Utf8JsonReader(body.Span); reader.Read();)
                if (reader.TokenType is JsonTokenType.String or JsonTokenType.PropertyName)
                    _ = reader.GetString();
        }
        catch (InvalidOperationException e)
        {
            throw new JsonException($"the response contains invalid text: {e.Message}", e);
        }
        return JsonDocument.Parse(body);
    }

    /// <summary>Reads the description of a model; the result has no files yet.</summary>
    /// <exception cref="ControlException">The description is malformed, or the model is private, disabled or
    /// gated.</exception>
    public static HubModel ReadModel(JsonElement root, HubChoice asked, bool hasToken)
    {
        var (name, commit) = (Text(root, "id"), Text(root, "sha"));
        if (ModelName.Parse(name, out _) is null || !ModelName.IsCommit(commit))
            throw NoHub(asked, $"invalid model name '{name}' or commit '{commit}'");
        if (IsTrue(root, "private"))
            throw new ControlException(
                ControlExit.Refused, "private",
                $"{name} is private, and anyone can copy an added model; publish it on {asked.Hub} first");
        if (IsTrue(root, "disabled")) throw HubRefusal.Disabled(asked);
        // The value is "auto", "manual" or false.
        var isGated = root.TryGetProperty("gated", out var gated) && gated.ValueKind == JsonValueKind.String;
        if (isGated && !hasToken) throw HubRefusal.Gated(asked, hasToken);
        var card = root.TryGetProperty("cardData", out var data) && data.ValueKind == JsonValueKind.Object
            ? data : default;
        var (licences, licenceName) = (Licences(card, root), Text(card, "license_name"));
        return new HubModel(name, commit, licences, licenceName, isGated, [])
        {
            Card = new ModelCard(licences, licenceName)
            {
                BaseModels = TextOrList(card, "base_model"),
                BaseRelation = Text(card, "base_model_relation"),
                Library = Text(card, "library_name"),
                Tags = TextOrList(card, "tags"),
            },
        };
    }

    /// <summary>Reads one page of a file list.</summary>
    /// <exception cref="ControlException">The list is malformed, or a path cannot be part of a model.</exception>
    public static ImmutableArray<HubFile> ReadFiles(JsonElement list, HubChoice asked) =>
        list.ValueKind == JsonValueKind.Array
            ? [.. list.EnumerateArray().Where(entry => Text(entry, "type") == "file").Select(e => ReadFile(e, asked))]
            : throw NoHub(asked, "the file list is invalid");

    /// <summary>The error for a server that does not speak the Hugging Face API.</summary>
    public static ControlException NoHub(HubChoice asked, string why) => new(
        ControlExit.Failure, "no-hub", $"{asked.Hub} is not a Hugging Face-compatible server: {why}");

    private static HubFile ReadFile(JsonElement entry, HubChoice asked)
    {
        var path = Text(entry, "path");
        if (ModelPath.Fault(path) is { } fault)
            throw ControlException.Usage("unsuitable", $"the file '{path}' of {asked.Model} {fault}");
        var large = entry.TryGetProperty("lfs", out var lfs) && lfs.ValueKind == JsonValueKind.Object ? lfs : default;
        var bytes = Bytes(large.ValueKind == JsonValueKind.Object ? large : entry);
        return bytes is < 0 or > MaxFileBytes ? throw NoHub(asked, $"the size of '{path}' is missing or implausible")
            : new HubFile(path, bytes, Text(large, "oid"), Text(entry, "oid"));
    }

    private static long Bytes(JsonElement entry) =>
        entry.TryGetProperty("size", out var size) && size.ValueKind == JsonValueKind.Number
            && size.TryGetInt64(out var bytes) ? bytes : -1;

    /// <summary>
    /// Reads the licences from the model card, falling back to the tags, which exist even without a card.
    /// </summary>
    private static ImmutableArray<string> Licences(JsonElement card, JsonElement root)
    {
        const string Tag = "license:";
        if (TextOrList(card, "license") is { IsEmpty: false } licences) return licences;
        return root.TryGetProperty("tags", out var tags) && tags.ValueKind == JsonValueKind.Array
            ? [
                .. Strings(tags).Where(tag => tag.StartsWith(Tag, StringComparison.Ordinal))
                    .Select(tag => tag[Tag.Length..]),
            ]
            : [];
    }

    private static ImmutableArray<string> TextOrList(JsonElement element, string name) =>
        element.ValueKind != JsonValueKind.Object || !element.TryGetProperty(name, out var value) ? []
            : value.ValueKind == JsonValueKind.String ? [value.GetString()!]
            : value.ValueKind == JsonValueKind.Array ? Strings(value) : [];

    private static ImmutableArray<string> Strings(JsonElement list) =>
    [
        .. list.EnumerateArray().Where(item => item.ValueKind == JsonValueKind.String)
            .Select(item => item.GetString()!),
    ];

    private static string Text(JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var value)
            && value.ValueKind == JsonValueKind.String ? value.GetString()! : "";

    private static bool IsTrue(JsonElement element, string name) =>
        element.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.True;
}
