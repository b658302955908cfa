using System.Text.Json;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Hubs;

/// <summary>Reads a model's current commit, licence and file list from Hugging Face or a compatible server.</summary>
public sealed class HubModelReader(HubClient client, HubModelReference target, bool hasToken)
{
    private const int MaxPages = 4_000, MaxLicenceFiles = 16;

    /// <summary>
    /// The client used to list branches and tags. It may stop retrying sooner than the main client, because not every
    /// mirror supports that request.
    /// </summary>
    internal HubClient? RefsClient { get; init; }

    private string RequestedRef => target.Revision.Length == 0 ? GitRef.Main : GitRef.Shorten(target.Revision);

    /// <summary>Fetches the model's description, file list, aliases and licence.</summary>
    /// <exception cref="CommandException">The model does not exist or is not public, or the hub is
    /// unreachable.</exception>
    public async Task<HubModel> ReadAsync(CancellationToken cancellation)
    {
        var model = await ReadCommitAsync(cancellation);
        var refs = await ReadRefsAsync(model.Name, cancellation);
        // A caching mirror's list may be outdated, so the description of main takes precedence.
        var head = RequestedRef == GitRef.Main ? [(new GitRef(GitRef.Main, IsTag: false, 0), model.Commit)]
            : await TryReadRefsAsync(
                target.Hub.GetInfoUrl(model.Name, ""), HubJsonParser.ReadMainRef, cancellation);
        if (head is [var (branch, id)] && ModelName.IsCommit(id) && SubstituteCommitId.StandsFor(id, model.Commit))
            head = [(branch, model.Commit)];
        if (!head.IsEmpty) refs = head.AddRange(refs.RemoveAll(one => one.Ref.Name == GitRef.Main));
        var main = refs.FirstOrDefault(one => one.Ref.Name == GitRef.Main).Commit;
        var isRenamed = !target.Model.Equals(model.Name, StringComparison.OrdinalIgnoreCase);
        var aliases = ModelAliases.Create(
            ListRefs(model.Commit, refs), isRenamed ? [DatasetName.ToCatalogueName(target.Model)] : [],
            isOffMain: main is not null && ModelName.IsCommit(main) && main != model.Commit);
        return model with
        {
            Aliases = aliases,
            MainCommit = main,
            IsOldCommit = main is not null && aliases.Refs.IsEmpty,
            Branches = refs.RemoveAll(one => one.Ref.IsTag),
            Licence = await ReadLicenceAsync(model, cancellation),
        };
    }

    /// <summary>Fetches the repository's branches and tags; empty if the server does not list them.</summary>
    internal Task<ImmutableArray<(GitRef Ref, string Commit)>> ReadRefsAsync(
        string name, CancellationToken cancellation) => TryReadRefsAsync(
        target.Hub.GetRefsUrl(name), HubJsonParser.ReadRefs, cancellation);

    /// <summary>Fetches the model's description and file list, without aliases or licence files.</summary>
    /// <exception cref="CommandException">The model does not exist or is not public, or the hub is
    /// unreachable.</exception>
    internal async Task<HubModel> ReadCommitAsync(CancellationToken cancellation)
    {
        using var info = await ReadInfoAsync(cancellation);
        var model = HubJsonParser.ReadModel(info.RootElement, target, hasToken);
        // This list may be truncated, but it can save hundreds of requests for pages of the full one.
        CheckFileCount(model.Name, HubJsonParser.GetItems(info.RootElement, "siblings").Length);
        return model with { Files = await ReadFilesAsync(model.Name, model.Commit, cancellation) };
    }

    private async Task<JsonDocument> ReadInfoAsync(CancellationToken cancellation)
    {
        try
        {
            return (await client.GetJsonAsync(target.Hub.GetInfoUrl(target.Model, target.Revision), cancellation)).Json;
        }
        catch (CommandException e) when (
            target.MayBePath && e.Code is ErrorCode.NoSuchModel or ErrorCode.HubUnreachable or ErrorCode.AddressRefused)
        {
            throw HubModelReference.CreateNoPathError(
                target.Model,
                e.Code == ErrorCode.NoSuchModel ? $"{target.Hub} has no such model"
                    : $"the search for a model of that name failed ({e.Message})");
        }
        catch (CommandException e) when (target.FileLink is { } link
            && e.Code is ErrorCode.NoSuchModel or ErrorCode.Refused or ErrorCode.HubUnreachable)
        {
            throw target.CreateFileLinkError(link, e);
        }
    }

    private async Task<ImmutableArray<(GitRef Ref, string Commit)>> TryReadRefsAsync(
        Uri url, Func<JsonElement, ImmutableArray<(GitRef Ref, string Commit)>> read, CancellationToken cancellation)
    {
        try
        {
            using var json = HubJsonParser.Parse(await (RefsClient ?? client).GetBytesAsync(url, cancellation));
            return read(json.RootElement);
        }
        catch (Exception e) when (e is CommandException or JsonException)
        {
            return [];
        }
    }

    /// <summary>Lists the references that point at the commit, starting with the requested one.</summary>
    private IEnumerable<GitRef> ListRefs(string commit, ImmutableArray<(GitRef Ref, string Commit)> refs)
    {
        var requested = RequestedRef;
        // An annotated tag is listed with its own id, not with that of its commit.
        if (refs.FirstOrDefault(one => one.Ref.Name == requested).Ref is { } listed) yield return listed;
        else if (!commit.StartsWith(requested, StringComparison.OrdinalIgnoreCase))
            yield return new GitRef(requested, target.Revision.StartsWith("refs/tags/", StringComparison.Ordinal), 0);
        foreach (var (one, _) in refs.Where(one => one.Commit == commit).OrderBy(one => one.Ref.Name != GitRef.Main))
            yield return one with { IsIncidental = one.Name == GitRef.Main && requested != GitRef.Main };
    }

    /// <summary>Fetches a commit's licence files, and decides its licence.</summary>
    internal async Task<ModelLicence> ReadLicenceAsync(HubModel model, CancellationToken cancellation)
    {
        var files = model.Files.RemoveAll(file => !ModelLicence.CoversWeights(file.Path));
        var origin = OriginUrl.Parse(target.Hub.GetFilesUrl(model.Name, model.Commit), out _);
        var texts = new List<string>();
        var hashes = new List<(string, string)>();
        foreach (var file in files)
        {
            if (origin is null || texts.Count >= MaxLicenceFiles || file.Bytes > ModelLicence.MaxFileBytes)
            {
                // A file that is not read may have any terms.
                texts.Add("Unread terms");
                hashes.Add((file.Path, file.Sha256));
                continue;
            }
            var bytes = await client.ReadFileAsync(origin, file, cancellation);
            texts.Add(TextDecoder.Decode(bytes[..Math.Min(bytes.Length, LicenceTextDetector.MaxBytes)].ToArray()));
            hashes.Add((file.Path, $"{Hash256.Compute(bytes.Span)}"));
        }

        return ModelLicence.Decide(model.Licences, model.LicenceName, texts) with { Files = hashes };
    }

    /// <summary>Fetches the file list of a commit.</summary>
    internal async Task<ImmutableArray<HubFile>> ReadFilesAsync(
        string name, string commit, CancellationToken cancellation)
    {
        var files = ImmutableArray.CreateBuilder<HubFile>();
        var pages = new ListingPages(target, $"the file list of {name}", key: "path");
        for (var page = target.Hub.GetTreeUrl(name, commit); page is not null;)
        {
            if (pages.Count >= MaxPages)
                throw HubJsonParser.NotAHubError(target, $"the file list has more than {MaxPages} pages");
            var (list, next) = await client.GetJsonAsync(page, cancellation);
            using (list)
            {
                files.AddRange(HubJsonParser.ReadFiles(list.RootElement, target));
                pages.Add(list.RootElement.EnumerateArray());
            }
            CheckFileCount(name, files.Count);
            page = next;
        }
        // Pages may overlap.
        return [.. files.Distinct()];
    }

    private static void CheckFileCount(string name, int files)
    {
        if (files > Metainfo.MaxFiles)
            throw new CommandException(
                ErrorCode.TooManyFiles,
                $"{name} exceeds the limit of {Metainfo.MaxFiles} files; download it, and add its folders separately");
    }
}
