using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.OriginChecks;

/// <summary>Checks, without an access token, what Hugging Face currently serves under a model's name.</summary>
internal sealed class HuggingFaceOriginProbe(DownloadOriginTracker origins, Clock clock)
{
    /// <summary>Checks the model on Hugging Face; returns the most severe change since it was catalogued.</summary>
    public async Task<OriginProbeResult> ProbeAsync(
        HuggingFaceRevisionLocation place, ValidatedModelMetadata content, CancellationToken cancellation)
    {
        try
        {
            var current = await ReadAsync(place, revision: "", cancellation);
            var preserved = current.Commit == place.Revision
                ? current : await ReadPreservedCommitAsync(place, cancellation);
            return Compare(place.Model, content.Entry.Licence, content.Manifest.Files, preserved, current);
        }
        catch (ControlException e)
        {
            return new OriginProbeResult(e.Code switch
            {
                "gated" => DownloadOriginState.Gated,
                "disabled" => DownloadOriginState.Disabled,
                "gone" or "no-such-model" or "private" => DownloadOriginState.Gone,
                "address-refused" => DownloadOriginState.Unknown,
                _ => DownloadOriginState.Unreachable,
            });
        }
    }

    /// <summary>
    /// Compares the catalogued model, under its original name, with the current main branch of its Hugging Face
    /// repository. <paramref name="preserved"/> is the preserved commit, or null if Hugging Face no longer has it.
    /// </summary>
    internal static OriginProbeResult Compare(
        string name, string licence, IEnumerable<ManifestFile> files, HuggingFaceModel? preserved,
        HuggingFaceModel current)
    {
        var hashes = current.Files.Select(file => file.Sha256).ToHashSet(StringComparer.Ordinal);
        var byPath = current.Files.ToLookup(file => file.Path, StringComparer.Ordinal);
        foreach (var file in GetWeightFiles(files).Where(file => !hashes.Contains(file.Sha256.ToString())))
        {
            var hubFile = byPath[file.Path].FirstOrDefault();
            if (hubFile is null && preserved is null) return new OriginProbeResult(DownloadOriginState.Gone);
            // For files stored directly in git, the hub reports a size but no SHA-256.
            if (hubFile is not { Sha256.Length: 0 } || hubFile.Bytes != file.Bytes)
                return new OriginProbeResult(DownloadOriginState.Replaced, file.Path);
        }
        // Prefer the hub's licence at the preserved commit, since a curator may have corrected the card's.
        var (before, now) = (preserved is null ? licence : GetLicence(preserved), GetLicence(current));
        if (before.Length > 0 && (preserved is not null || now.Length > 0) && !AddModelPlan.IsSameLicence(before, now))
            return new OriginProbeResult(DownloadOriginState.LicenceChanged, now);
        return current.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            ? new OriginProbeResult(DownloadOriginState.There)
            : new OriginProbeResult(DownloadOriginState.Moved, current.Name);
    }

    /// <summary>
    /// Returns the weight files, largest first. Cards, configuration and tokenizers change often and are a hundred
    /// times smaller, so they are excluded.
    /// </summary>
    private static IEnumerable<ManifestFile> GetWeightFiles(IEnumerable<ManifestFile> files)
    {
        var all = files.OrderByDescending(file => file.Bytes).ToList();
        return all.TakeWhile(file => file.Bytes >= all[0].Bytes / 100);
    }

    private static string GetLicence(HuggingFaceModel model) => model.Licences.IsEmpty ? ""
        : LicenceNameParser.ParseCard(model.Licences, model.LicenceName).Licence ?? string.Join('+', model.Licences);

    private async Task<HuggingFaceModel?> ReadPreservedCommitAsync(
        HuggingFaceRevisionLocation place, CancellationToken cancellation)
    {
        try
        {
            return await ReadAsync(place, place.Revision, cancellation);
        }
        catch (ControlException e) when (e.Code == "no-such-revision")
        {
            return null;
        }
    }

    private async Task<HuggingFaceModel> ReadAsync(
        HuggingFaceRevisionLocation place, string revision, CancellationToken cancellation)
    {
        var target = new HuggingFaceModelReference(new HuggingFaceServer(place.Root), place.Model, revision);
        using var client = new HuggingFaceClient(
            target, token: "", origins.Rule, origins.Connector, () => origins.Timings, clock);
        return await new HuggingFaceModelReader(client, target, hasToken: false).ReadAsync(cancellation);
    }
}
