using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Jobs;

/// <summary>Finds the job that a user means by a number, or by any name that <c>add</c> accepts.</summary>
public sealed class DownloadJobFinder(DonationLedger ledger)
{
    private const StringComparison AnyCase = StringComparison.OrdinalIgnoreCase;

    /// <summary>Returns the one running or failed job with a name, or else the last that succeeded.</summary>
    /// <exception cref="CommandException">No job matches, or several downloads do.</exception>
    internal DownloadJob Find(IEnumerable<DownloadJob> jobs, string name)
    {
        var named = jobs.Where(one => HasName(one, name)).ToList();
        var open = named.FindAll(one => one.Stored.Outcome != JobOutcome.Succeeded);
        if (open.Count > 1)
            throw new CommandException(
                ErrorCode.Ambiguous, $"'{name}' matches {open.Count} jobs; give a number from `weightswarm jobs`");
        return open.FirstOrDefault() ?? named.LastOrDefault()
            ?? throw new CommandException(
                ErrorCode.NoSuchJob, $"there is no job '{name}'; `weightswarm jobs` lists them");
    }

    private static string Normalise(string name) => DatasetName.ToCatalogueName(LegacyModelNames.Resolve(name));

    private bool HasName(DownloadJob job, string text)
    {
        if (FormattableString.Invariant($"{job.Number}") == text) return true;
        var (wanted, tag) = ModelReference.Parse(text).SplitTag();
        if (!Normalise(wanted.Name).Equals(Normalise(job.Stored.Model), AnyCase)) return false;
        var hasRevision = job.Stored.Revision.StartsWith(wanted.Revision, AnyCase)
            || (job.Stored.Revision.Length == 0 && wanted.Revision == GitRef.Main);
        var selectsFiles = tag.Length > 0 || wanted.Path.Length > 0;
        if (hasRevision && !selectsFiles) return true;

        // A lookup knows no files yet, only what the user typed.
        if (job.Stored is HubLookupJob lookup)
        {
            var typed = ModelReference.Parse(lookup.Lookup.Model).SplitTag();
            return hasRevision && typed.Tag.Equals(tag, AnyCase) && typed.Reference.Path == wanted.Path;
        }

        var model = ledger.GetDownloadStatus(job.Stored.Donation) is { } status
            ? job.Stored.ReadHubModel(status.Donation.Path) : null;
        var paths = (model?.Files.Select(file => file.Path) ?? job.Added?.Paths ?? []).ToList();
        var aliases = model?.Aliases ?? job.Added?.Commit.Aliases;
        if (!hasRevision && aliases?.FindRef(GitRef.Shorten(wanted.Revision)) is null) return false;
        if (tag.Length == 0) return paths.Exists(path => ModelReference.Selects(wanted.Path, path));
        // A quantisation must not cancel the download of a whole repository.
        return GgufQuantisationSelector.ListTags(paths) is [_] && !GgufQuantisationSelector.Select(paths, tag).IsEmpty;
    }
}
