using System.Text.Json;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Formats.Files;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Hubs;

/// <summary>Parses the JSON responses of Hugging Face or a compatible server, which are untrusted input.</summary>
public static class HubJsonParser
{
    /// <summary>Starts the id that a node's endpoint makes up for a repository whose own is unknown.</summary>
    public const string SubstituteIdPrefix = "ffffffff";

    // 16 TiB. Even the maximum number of files of this size adds up to less than 2^63.
    private const long MaxFileBytes = 1L << 44;

    // Linux's PATH_MAX.
    private const int MaxPathChars = 4096;

    /// <summary>Parses a JSON response, and rejects it if any of its strings is not valid text.</summary>
    /// <exception cref="JsonException">The reply is not JSON, or has invalid UTF-8 or an unpaired
    /// surrogate.</exception>
    public static JsonDocument Parse(ReadOnlyMemory<byte> body)
    {
        // A model's description includes parts of its config.json.
        body = NonFiniteNumberFilter.Apply(body);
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

    /// <summary>Reads a model's description, leaving the file list empty: it is read separately.</summary>
    /// <exception cref="CommandException">The description is malformed, or the model is private, disabled or
    /// gated.</exception>
    internal static HubModel ReadModel(JsonElement root, HubModelReference target, bool hasToken)
    {
        var (name, commit) = (LegacyModelNames.Resolve(ReadString(root, "id")), ReadString(root, "sha"));
        if (ModelName.Parse(name, out _) is null || !ModelName.IsCommit(commit))
            throw NotAHubError(target, $"invalid model name '{name}' or commit '{commit}'");
        if (target.IsDataset) name = DatasetName.Prefix + name;
        if (GetValue(root, "private").ValueKind == JsonValueKind.True)
            throw new CommandException(
                ErrorCode.Private,
                $"{name} is private, and adding it would let anyone copy it; publish it on {target.Hub} first");
        if (GetValue(root, "disabled").ValueKind == JsonValueKind.True) throw HubErrors.Disabled(target);
        // The value is "auto", "manual" or false.
        var isGated = GetValue(root, "gated").ValueKind is JsonValueKind.String or JsonValueKind.True;
        if (isGated && !hasToken) throw HubErrors.Gated(target, hasToken);
        var card = GetValue(root, "cardData");
        var (licences, licenceName) = (ReadLicences(card, root), ReadString(card, "license_name"));
        return new HubModel(name, commit, licences, licenceName, isGated, [])
        {
            Id = ReadId(root),
            CreatedMs = ReadTime(root, "createdAt"),
            Card = new ModelCard(licences, licenceName)
            {
                BaseModels = ReadStringOrList(card, "base_model"),
                BaseRelation = ReadString(card, "base_model_relation"),
                Library = ReadString(card, "library_name"),
                Tags = ReadStringOrList(card, "tags"),
            },
        };
    }

    /// <summary>Reads the server's own id of a repository; null if it has none.</summary>
    internal static string? ReadId(JsonElement row) => ReadString(row, "_id") is { Length: > 0 and <= 64 } id
        && !id.StartsWith(SubstituteIdPrefix, StringComparison.Ordinal) ? PlainText.Sanitise(id) : null;

    /// <summary>Reads a time in Unix milliseconds; 0 if it is absent or invalid.</summary>
    internal static long ReadTime(JsonElement row, string name) =>
        GetValue(row, name) is { ValueKind: JsonValueKind.String } text && text.TryGetDateTimeOffset(out var time)
            ? time.ToUnixTimeMilliseconds() : 0;

    /// <summary>Reads one page of a file list.</summary>
    /// <exception cref="CommandException">The list is malformed, or a path cannot be in a repository.</exception>
    internal static ImmutableArray<HubFile> ReadFiles(JsonElement list, HubModelReference target) =>
        list.ValueKind == JsonValueKind.Array
            ? [.. list.EnumerateArray().Where(entry => ReadString(entry, "type") == "file")
                .Select(e => ReadFile(e, target))]
            : throw NotAHubError(target, "the file list is invalid");

    /// <summary>Reads a repository's branches and tags with their commits, ignoring anything malformed.</summary>
    internal static ImmutableArray<(GitRef Ref, string Commit)> ReadRefs(JsonElement root)
    {
        IEnumerable<(GitRef, string)> Read(string kind) => GetItems(root, kind).Select(
            one => (new GitRef(ReadString(one, "name"), kind == "tags", 0), ReadString(one, "targetCommit")));
        return [.. Read("branches"), .. Read("tags")];
    }

    /// <summary>Reads the main branch's commit from a model info response, for servers that list no Git refs.</summary>
    internal static ImmutableArray<(GitRef Ref, string Commit)> ReadMainRef(JsonElement root) =>
        ReadString(root, "sha") is var commit && ModelName.IsCommit(commit)
            ? [(new GitRef(GitRef.Main, IsTag: false, 0), commit)] : [];

    /// <summary>The error for a server that does not speak the Hugging Face API.</summary>
    internal static CommandException NotAHubError(HubModelReference target, string reason) => new(
        ErrorCode.NoHub, $"{target.Hub} is not a Hugging Face-compatible server: {reason}");

    private static HubFile ReadFile(JsonElement entry, HubModelReference target)
    {
        var path = ReadString(entry, "path");
        // A name that is only unusable costs just its file, when the files are selected.
        var isInRepository = path.Length <= MaxPathChars && !path.Split('/').Any(name => name is "" or "." or "..");
        if (!isInRepository && ModelPath.Validate(path) is { } fault)
            throw new CommandException(ErrorCode.Unsuitable, $"the file '{path}' of {target.Model} {fault}");
        var large = GetValue(entry, "lfs");
        var bytes = ReadSize(large.ValueKind == JsonValueKind.Object ? large : entry);
        return bytes is < 0 or > MaxFileBytes
            ? throw NotAHubError(target, $"the size of '{path}' is missing or implausible")
            : new HubFile(path, bytes, ReadString(large, "oid"), ReadString(entry, "oid"));
    }

    private static long ReadSize(JsonElement entry) =>
        GetValue(entry, "size") is { ValueKind: JsonValueKind.Number } size && size.TryGetInt64(out var bytes)
            ? bytes : -1;

    /// <summary>Reads the licences from the model card or, if it names none, from the repository's tags.</summary>
    internal static ImmutableArray<string> ReadLicences(JsonElement card, JsonElement root)
    {
        const string Tag = "license:";
        if (ReadStringOrList(card, "license") is { IsEmpty: false } licences) return licences;
        return [.. ReadStrings(root, "tags").Where(tag => tag.StartsWith(Tag, StringComparison.Ordinal))
            .Select(tag => tag[Tag.Length..])];
    }

    private static ImmutableArray<string> ReadStringOrList(JsonElement element, string name) =>
        GetValue(element, name) is { ValueKind: JsonValueKind.String } one
            ? [one.GetString()!] : [.. ReadStrings(element, name)];

    private static IEnumerable<string> ReadStrings(JsonElement element, string name) =>
        GetItems(element, name).Where(item => item.ValueKind == JsonValueKind.String).Select(item => item.GetString()!);

    /// <summary>Returns a string property; empty if it is absent or has another type.</summary>
    internal static string ReadString(JsonElement element, string name) =>
        GetValue(element, name) is { ValueKind: JsonValueKind.String } value ? value.GetString()! : "";

    /// <summary>Returns the items of an array property; empty if it is absent or has another type.</summary>
    internal static JsonElement[] GetItems(JsonElement element, string name) =>
        GetValue(element, name) is { ValueKind: JsonValueKind.Array } list ? [.. list.EnumerateArray()] : [];

    /// <summary>Returns a property's value; undefined if it is absent or the element is not an object.</summary>
    internal static JsonElement GetValue(JsonElement element, string name) =>
        element.ValueKind == JsonValueKind.Object && element.TryGetProperty(name, out var value) ? value : default;
}
