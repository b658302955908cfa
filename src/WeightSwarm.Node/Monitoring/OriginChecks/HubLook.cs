using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Node.Import.Add;
using WeightSwarm.Node.Networking.HuggingFace;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.Platform.Runtime;

namespace WeightSwarm.Node.Monitoring.OriginChecks;

/// <summary>Checks anonymously, without a token, what a hub currently serves under a model's name.</summary>
internal sealed class HubLook(OriginBook origins, Clock clock)
{
    /// <summary>Returns the most severe change to the model.</summary>
    public async Task<OriginSight> LookAsync(HubPlace place, ModelContent content, CancellationToken cancellation)
    {
        try
        {
            var today = await ReadAsync(place, revision: "", cancellation);
            var then = today.Commit == place.Revision ? today : await ReadIfKeptAsync(place, cancellation);
            return Compare(place.Model, content.Entry.Licence, content.Manifest.Files, then, today);
        }
        catch (ControlException e)
        {
            return new OriginSight(e.Code switch
            {
                "gated" => OriginState.Gated,
                "disabled" => OriginState.Disabled,
                "gone" or "no-such-model" or "private" => OriginState.Gone,
                "address-refused" => OriginState.Unknown,
                _ => OriginState.Unreachable,
            });
        }
    }

    /// <summary>Compares the preserved model with the hub's main branch.</summary>
    /// <param name="name">The model's original name on the hub.</param>
    /// <param name="licence">The licence in the catalogue.</param>
    /// <param name="files">The preserved files.</param>
    /// <param name="then">The preserved commit; null if the hub no longer has it.</param>
    /// <param name="today">The main branch.</param>
    internal static OriginSight Compare(
        string name, string licence, IEnumerable<ManifestFile> files, HubModel? then, HubModel today)
    {
        var hashes = today.Files.Select(file => file.Sha256).ToHashSet(StringComparer.Ordinal);
        var byPath = today.Files.ToLookup(file => file.Path, StringComparer.Ordinal);
        foreach (var file in Weights(files).Where(file => !hashes.Contains(file.Sha256.ToString())))
        {
            var there = byPath[file.Path].FirstOrDefault();
            if (there is null && then is null) return new OriginSight(OriginState.Gone);
            // For files stored directly in git, the hub reports a size but no SHA-256.
            if (there is not { Sha256.Length: 0 } || there.Bytes != file.Bytes)
                return new OriginSight(OriginState.Replaced, file.Path);
        }
        // Prefer the hub's licence at the preserved commit, since a curator may have corrected the card's.
        var (before, now) = (then is null ? licence : LicenceOf(then), LicenceOf(today));
        if (before.Length > 0 && (then is not null || now.Length > 0) && !AddPlan.IsSame(before, now))
            return new OriginSight(OriginState.LicenceChanged, now);
        return today.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            ? new OriginSight(OriginState.There) : new OriginSight(OriginState.Moved, today.Name);
    }

    /// <summary>
    /// Returns the weight files, largest first. Cards, configuration and tokenizers change often and are a hundred
    /// times smaller, so they are excluded.
    /// </summary>
    private static IEnumerable<ManifestFile> Weights(IEnumerable<ManifestFile> files)
    {
        var all = files.OrderByDescending(file => file.Bytes).ToList();
        return all.TakeWhile(file => file.Bytes >= all[0].Bytes / 100);
    }

    private static string LicenceOf(HubModel model) => model.Licences.IsEmpty ? ""
        : LicenceSpellings.OfCard(model.Licences, model.LicenceName).Licence ?? string.Join('+', model.Licences);

    private async Task<HubModel?> ReadIfKeptAsync(HubPlace place, CancellationToken cancellation)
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

    private async Task<HubModel> ReadAsync(HubPlace place, string revision, CancellationToken cancellation)
    {
        var asked = new HubChoice(new Hub(place.Root), place.Model, revision);
        using var client = new HubClient(asked, token: "", origins.Rule, () => origins.Pace, clock);
        return await new HubReader(client, asked, hasToken: false).ReadAsync(cancellation);
    }
}
