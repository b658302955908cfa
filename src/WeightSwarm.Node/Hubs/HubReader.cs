using System.Collections.Immutable;
using System.Text.Json;
using WeightSwarm.Core.Intake;
using WeightSwarm.Core.Names;
using WeightSwarm.Node.Runtime;

namespace WeightSwarm.Node.Hubs;

/// <summary>Finds out what a model on a hub is now: its commit, its licence and all of its files.</summary>
internal sealed class HubReader(HubClient client, HubChoice asked, bool hasToken)
{
    private const int MaxFiles = 200_000, MaxPages = 4_000;

    /// <summary>Asks the hub.</summary>
    /// <exception cref="ControlException">
    /// There is no such model, it is not for everybody, or the hub cannot be asked now.
    /// </exception>
    public async Task<HubModel> ReadAsync(CancellationToken cancellation)
    {
        var (info, _) = await client.JsonAsync(asked.Hub.InfoOf(asked.Model, asked.Revision), cancellation);
        using (info)
        {
            var root = info.RootElement;
            var (name, commit) = (Text(root, "id"), Text(root, "sha"));
            if (ModelName.Parse(name, out _) is null || !ModelName.IsCommit(commit))
                throw NoHub($"it calls the model '{name}' and its commit '{commit}'");
            if (IsTrue(root, "disabled")) throw HubRefusal.Disabled(asked);
            if (IsTrue(root, "private"))
                throw new ControlException(
                    ControlExit.Refused, "private",
                    $"{name} is private, and what is added everybody can copy; publish it on {asked.Hub} first");
            // "auto" or "manual", or false.
            var isGated = root.TryGetProperty("gated", out var gated) && gated.ValueKind == JsonValueKind.String;
            if (isGated && !hasToken) throw HubRefusal.Gated(asked, hasToken);
            var card = root.TryGetProperty("cardData", out var data) && data.ValueKind == JsonValueKind.Object
                ? data : default;
            var files = await FilesAsync(name, commit, cancellation);
            var (licences, licenceName) = (Licences(card, root), Text(card, "license_name"));
            return new HubModel(name, commit, licences, licenceName, isGated, files)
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
    }

    private async Task<ImmutableArray<HubFile>> FilesAsync(
        string name, string commit, CancellationToken cancellation)
    {
        var files = ImmutableArray.CreateBuilder<HubFile>();
        var pages = 0;
        for (var page = asked.Hub.TreeOf(name, commit); page is not null;)
        {
            if (++pages > MaxPages) throw NoHub($"its list of files has more than {MaxPages} pages");
            var (list, next) = await client.JsonAsync(page, cancellation);
            using (list)
            {
                if (list.RootElement.ValueKind != JsonValueKind.Array) throw NoHub("its list of files is none");
                files.AddRange(
                    list.RootElement.EnumerateArray().Where(entry => Text(entry, "type") == "file").Select(Of));
            }
            if (files.Count > MaxFiles)
                throw ControlException.Usage(
                    "too-many-files", $"{name} has more than {MaxFiles} files, which is the limit");
            page = next;
        }
        return files.ToImmutable();
    }

    private HubFile Of(JsonElement entry)
    {
        var path = Text(entry, "path");
        if (ModelPath.Fault(path) is { } fault)
            throw ControlException.Usage("unsuitable", $"the file '{path}' of {asked.Model} {fault}");
        var large = entry.TryGetProperty("lfs", out var lfs) && lfs.ValueKind == JsonValueKind.Object ? lfs : default;
        var bytes = Bytes(large.ValueKind == JsonValueKind.Object ? large : entry);
        return bytes < 0 ? throw NoHub($"it does not say how long '{path}' is")
            : new HubFile(path, bytes, Text(large, "oid"), Text(entry, "oid"));
    }

    private static long Bytes(JsonElement entry) =>
        entry.TryGetProperty("size", out var size) && size.ValueKind == JsonValueKind.Number
            && size.TryGetInt64(out var bytes) ? bytes : -1;

    /// <summary>As the card says; hubs repeat it as a tag, which is there without a card, too.</summary>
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

    private ControlException NoHub(string why) => new(
        ControlExit.Failure, "no-hub", $"{asked.Hub} does not answer as a hub does: {why}");
}
