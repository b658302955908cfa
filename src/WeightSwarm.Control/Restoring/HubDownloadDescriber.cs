using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Export.Endpoint;
using WeightSwarm.Export.ToolCaches;
using WeightSwarm.Import.Follow;

namespace WeightSwarm.Control.Restoring;

/// <summary>Describes the name, snapshots and references that a download would leave in a client's cache.</summary>
internal sealed class HubDownloadDescriber(ServedModelLibrary library, ChosenHubs hubs)
{
    /// <summary>
    /// Describes a download of the located files. <paramref name="whole"/> is <paramref name="name"/> without its
    /// selection of files, which is what a client asks for.
    /// </summary>
    public async Task<V1.HubDownloadInfo> DescribeAsync(
        ResolvedName name, ResolvedName whole, V1.LocateReply located, CancellationToken cancellation)
    {
        var typed = ModelReference.Parse(name.Text).SplitTag().Reference;
        var real = await HubSnapshotReader.ReadAsync(
            library, name.Revision! with { Commit = located.Commit, Earlier = [] }, cancellation);
        real.Refs.AddRange(located.Refs);
        var download = new V1.HubDownloadInfo { Repository = GetRepository(typed.Name, name), Snapshots = { real } };
        if (name.Commit!.Related is { } related)
            download.Needed.AddRange(related.Required.Select(needed => needed.Reference));
        if (download.Needed.Count > 0) download.Hub = hubs.FindOption(name.Commit!.Model);

        var (revision, requested) = (whole.Revision!, real);
        if (revision.Commit != real.Commit)
        {
            requested = await HubSnapshotReader.ReadAsync(library, revision, cancellation);
            var weights = located.Files.Where(file => WeightFiles.IsWeights(file.Path, (long)file.Bytes))
                .Where(file => name.Files.IsEmpty || name.Files.Any(glob => glob.Matches(file.Path)));
            if (weights.Any(HubCacheLayoutBuilder.CreateMatcher(requested))) download.Snapshots.Add(requested);
            else if (revision.BaseCommit == real.Commit) requested = real;
            else return download;
        }

        // An ID also follows main, but only among its own commits.
        var isNamed = download.Repository.Length > 0 || download.Snapshots.Count > 1;
        var isMain = located.Newest || (name.FollowsMain && isNamed && !revision.IsOffMain);
        if (isMain) requested.Refs.Add(GitRef.Main);
        if (IsRefName(typed.Revision) && !requested.Refs.Contains(typed.Revision)) requested.Refs.Add(typed.Revision);
        if (name.FollowsMain)
            download.Superseded.AddRange(whole.Revisions.Where(one => !one.IsOffMain).Select(one => one.Commit)
                .SkipWhile(commit => commit != revision.BaseCommit));
        return download;
    }

    private static string GetRepository(string typed, ResolvedName name)
    {
        var isHubName = ModelName.Parse(LegacyModelNames.Resolve(DatasetName.GetId(typed)), out _) is not null
            || name.Revisions.SelectMany(one => one.Entries)
                .Any(commit => commit.Aliases.HasName(DatasetName.ToCatalogueName(typed)));
        return isHubName && DatasetName.IsDataset(typed) == name.Commit!.IsDataset ? typed : "";
    }

    private static bool IsRefName(string revision) => ModelName.ValidateRevision(revision) is null
        && !ModelName.IsCommit(revision) && !revision.Split('/').Any(segment => segment is "" or "." or "..");
}
