using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Formats.Metadata;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.OriginChecks;

/// <summary>Checks, without an access token, what Hugging Face currently serves under a model's name.</summary>
internal sealed class HubOriginProbe(OriginRegistry origins, Clock clock)
{
    /// <summary>
    /// Returns whether the model is unchanged on Hugging Face, or else the most serious difference: for example gone,
    /// gated, replaced, relicensed or renamed.
    /// </summary>
    public async Task<OriginProbeResult> ProbeAsync(
        HubRevisionLocation location, ModelView model, ModelContent metadata,
        CancellationToken cancellation)
    {
        var entry = model.Entry;
        try
        {
            var current = await ReadBranchAsync(location, entry, cancellation);
            // Without an origin, the entry's id may be that of another hub than the one asked here.
            var isRedirected = !current.Name.Equals(location.Model, StringComparison.OrdinalIgnoreCase);
            if ((isRedirected || entry.Origin.Length > 0)
                && RepositoryIdentity.IsOther([model], entry.Model, current, origins.Timings.ClockSkewMs))
                return new OriginProbeResult(OriginStatus.Gone) { IsCertain = true };
            if (current.IsGated && WasPublic(model)) return GetGatedResult(model);
            var preserved = current.Commit == location.Revision
                ? current : await TryReadAsync(location, location.Revision, cancellation);
            var result = Compare(location.Model, entry.Licence, metadata.Manifest.Files, preserved, current);
            // The entry does not say which branch it came from, so any that still has the commit will do.
            if (result.State is OriginStatus.Replaced or OriginStatus.LicenceChanged
                && entry.Aliases.Refs.IsEmpty && preserved is not null
                && await IsNamedAsync(location, preserved, cancellation))
                result = Compare(location.Model, entry.Licence, metadata.Manifest.Files, preserved, preserved);
            return current.IsGated && result.State == OriginStatus.There ? GetGatedResult(model) : result;
        }
        catch (CommandException e) when (e.Code == ErrorCode.Gated)
        {
            return GetGatedResult(model);
        }
        catch (CommandException e)
        {
            return new OriginProbeResult(e.Code switch
            {
                ErrorCode.Disabled => OriginStatus.Disabled,
                ErrorCode.Gone or ErrorCode.NoSuchModel or ErrorCode.Private => OriginStatus.Gone,
                ErrorCode.AddressRefused => OriginStatus.Unknown,
                _ => OriginStatus.Unreachable,
            });
        }
    }

    /// <summary>
    /// Compares a catalogued model's weights, licence and repository name with the head of its branch.
    /// <paramref name="preserved"/> is the commit that was catalogued, or null if Hugging Face no longer has it.
    /// </summary>
    internal static OriginProbeResult Compare(
        string name, string licence, IEnumerable<ManifestFile> files, HubModel? preserved,
        HubModel current)
    {
        var hashes = current.Files.Select(file => file.Sha256).ToHashSet(StringComparer.Ordinal);
        var byPath = current.Files.ToLookup(file => file.Path, StringComparer.Ordinal);
        foreach (var file in GetWeightFiles(files).Where(file => !hashes.Contains(file.Sha256.ToString())))
        {
            var hubFile = byPath[file.Path].FirstOrDefault();
            if (hubFile is null && preserved is null) return new OriginProbeResult(OriginStatus.Gone);
            // The hub reports only the size of a file stored directly in git, and masks the hashes of a gated model.
            if (hubFile is null || hubFile.Bytes != file.Bytes || Hash256.TryParseHex(hubFile.Sha256, out _))
                return new OriginProbeResult(OriginStatus.Replaced, file.Path);
        }
        // Prefer the hub's licence at the preserved commit, since a curator may have corrected the card's.
        var (before, now) = (preserved is null ? licence : GetLicence(preserved), GetLicence(current));
        if (before.Length > 0 && (preserved is not null || now.Length > 0) && !ModelLicence.AreSame(before, now))
            return new OriginProbeResult(OriginStatus.LicenceChanged, now);
        return current.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            ? new OriginProbeResult(OriginStatus.There)
            : new OriginProbeResult(OriginStatus.Moved, current.Name);
    }

    /// <summary>
    /// Returns the result for a model that Hugging Face serves only to approved users (a gated model). This is reported
    /// as a change only if the model is known to have been public before.
    /// </summary>
    private static OriginProbeResult GetGatedResult(ModelView model) => !WasPublic(model)
        ? new(OriginStatus.There, OriginCheckResult.AlwaysGated)
        : new(OriginStatus.Gated, model.Entry.Origin.Length > 0 ? "" : OriginCheckResult.WasPublic);

    // A download records its URL only if the model is not gated. Otherwise only earlier checks can tell.
    internal static bool WasPublic(ModelView model) =>
        (model.Entry.Origin.Length > 0
        && model.Entry.Completeness is ModelFileSetCompleteness.Commit or ModelFileSetCompleteness.Selection)
        || model.Origin.Watchers.Any(watcher => watcher.Finding switch
        {
            { State: OriginStatus.There, Detail: var detail } => detail != OriginCheckResult.AlwaysGated,
            { State: OriginStatus.Gated, Detail: var detail } =>
                model.Entry.Origin.Length > 0 || detail == OriginCheckResult.WasPublic,
            _ => false,
        });

    /// <summary>
    /// Returns the weight files, largest first. Cards, configuration and tokenizers change often and are a hundred
    /// times smaller, so they are excluded.
    /// </summary>
    private static IEnumerable<ManifestFile> GetWeightFiles(IEnumerable<ManifestFile> files)
    {
        var all = files.OrderByDescending(file => file.Bytes).ToList();
        return all.TakeWhile(file => file.Bytes >= all[0].Bytes / 100);
    }

    private static string GetLicence(HubModel model) => model.Licences.IsEmpty ? ""
        : LicenceNameParser.ParseCard(model.Licences, model.LicenceName).Licence ?? string.Join('+', model.Licences);

    /// <summary>
    /// Reads the repository at the branch or tag that the model was added from, or at its commit if an old one was
    /// chosen deliberately. Falls back to main.
    /// </summary>
    private async Task<HubModel> ReadBranchAsync(
        HubRevisionLocation location, CatalogueEntry entry, CancellationToken cancellation)
    {
        var names = entry.IsOldCommit || !ModelName.IsCommit(location.Revision)
            ? [location.Revision] : entry.Aliases.Refs.Select(one => one.Name);
        foreach (var name in names.TakeWhile(name => name != GitRef.Main))
            if (await TryReadAsync(location, name, cancellation) is { } branch)
                return branch;
        return await ReadAsync(location, "", reader => reader.ReadCommitAsync(cancellation));
    }

    private async Task<bool> IsNamedAsync(
        HubRevisionLocation location, HubModel model, CancellationToken cancellation) =>
        (await ReadAsync(location, "", reader => reader.ReadRefsAsync(model.Name, cancellation)))
        .Any(one => one.Commit == model.Commit);

    private async Task<HubModel?> TryReadAsync(
        HubRevisionLocation location, string revision, CancellationToken cancellation)
    {
        try
        {
            return await ReadAsync(location, revision, reader => reader.ReadCommitAsync(cancellation));
        }
        catch (CommandException e) when (e.Code == ErrorCode.NoSuchRevision)
        {
            return null;
        }
    }

    private async Task<T> ReadAsync<T>(
        HubRevisionLocation location, string revision, Func<HubModelReader, Task<T>> read)
    {
        var target = new HubModelReference(new HubServerUrl(location.Root), location.Model, revision);
        using var client = new HubClient(
            target, accessToken: "", origins.CreateClient(), () => origins.Timings, clock);
        // The description and file list of a gated model are public, so read them as a user with a token would.
        return await read(new HubModelReader(client, target, hasToken: true));
    }
}
