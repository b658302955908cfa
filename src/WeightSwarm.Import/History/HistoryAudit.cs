using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Replication.OriginChecks;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Follow;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.History;

/// <summary>
/// Finds the earlier commits that this node published under version 0.6, and that history now leaves out. It reports
/// them until a curator withdraws or adds them, and changes nothing itself. The search runs once, because the jobs that
/// show which hubs the owner chose are deleted after a week.
/// </summary>
public sealed class HistoryAudit(
    CatalogueService catalogue, StoredCommitReader stored, FollowStore rules, DownloadJobStore jobs, NodeStore store,
    LiveSettings settings, DaemonOptions options, NetworkMembershipService network, SwarmHandle swarm)
    : IDiagnosticSource
{
    // A form has a limited number of fields. The button appears again for the rest.
    private const int MaxPerButton = 500;

    private readonly AsyncLock _searching = new();
    private volatile ImmutableList<UnreviewedCommit>? _found = store.Values.UnreviewedCommits.Get();

    // Read before the loops start, because the first start after a long stop deletes old jobs.
    private readonly List<string> _downloadHubs = store.Values.UnreviewedCommits.Get() is not null ? []
        : [.. jobs.List().OfType<HubDownloadJob>().Select(job => job.Url)];

    /// <summary>Lists the unreviewed commits that are still in the catalogue, each with the reason.</summary>
    /// <exception cref="CommandException">The node has no network.</exception>
    public async Task<List<(ModelCommit Commit, string Reason)>> ListAsync(CancellationToken cancellation)
    {
        await RunUnlessDoneAsync(cancellation);
        return ListOpen((await swarm.RequireSnapshotAsync(cancellation)).View);
    }

    /// <inheritdoc/>
    public IEnumerable<Diagnostic> Check(DiagnosticSnapshot? snapshot)
    {
        var commits = ListOpen(snapshot?.Reach?.View).ConvertAll(one => one.Commit);
        if (commits.Count == 0) yield break;
        var names = commits.ConvertAll(commit => commit.ShortName);
        yield return new Diagnostic(
            DiagnosticKinds.CommitsUnreviewed, "",
            $"Version 0.6 published {Plural.Format(names.Count, "earlier commit")} that nobody reviewed, with files " +
            "that the authors may have deleted on purpose, or from a server that you did not choose: " +
            SentenceFormatter.JoinFirst(names),
            RiskyRemedy.WithdrawUnreviewed([.. commits.Take(MaxPerButton).Select(commit => commit.ExactName)]))
        {
            Items = names,
        };
    }

    /// <summary>Searches the catalogue, unless that has been done or the network's rules have yet to arrive.</summary>
    internal async Task RunUnlessDoneAsync(CancellationToken cancellation)
    {
        if (_found is not null) return;
        using var searching = await _searching.EnterAsync(cancellation);
        if (_found is not null) return;
        if (await swarm.GetViewAsync(cancellation) is { } view) Save(await SearchAsync(view, cancellation));
        else if (network.Network is null) Save([]);
    }

    /// <summary>Clears the commits that were reported only because they came from this hub.</summary>
    internal void OnHubChosen(string hub)
    {
        if (_found is not { } found) return;
        var remaining = found.RemoveAll(one => one.Hub == hub && one.FileProblem.Length == 0);
        if (remaining.Count < found.Count) Save(remaining);
    }

    private void Save(ImmutableList<UnreviewedCommit> found)
    {
        store.Values.UnreviewedCommits.Save(found);
        _found = found;
    }

    private async Task<ImmutableList<UnreviewedCommit>> SearchAsync(SwarmView view, CancellationToken cancellation)
    {
        List<UnreviewedCommit> found = [];
        var chosen = ListChosenHubs();
        foreach (var entry in view.Models.Select(model => model.Entry))
        {
            if (!entry.Attachments.Any(commit => commit.IsHistory)) continue;
            if (!await catalogue.IsAuthorAsync(entry.FirstCommit, cancellation)) continue;
            var origin = OriginLocation.FromEntry(entry, view.Policy)?.Hub;
            var hub = origin is null ? "" : $"{new HubServerUrl(origin.Root)}";
            found.AddRange(Examine(entry, chosen.Contains(hub) ? "" : hub));
        }
        return [.. found];
    }

    private IEnumerable<UnreviewedCommit> Examine(CatalogueEntry entry, string unchosenHub)
    {
        var torrent = Manifest.Parse(store.Content.Read(entry.ManifestHash).Bytes).Manifest;
        var added = torrent is null ? [] : stored.ListAddedFiles(entry, torrent);
        foreach (var commit in entry.Attachments.Where(commit => commit.IsHistory))
        {
            var problem = FindFileProblem(commit);
            if (problem.Length > 0 || unchosenHub.Length > 0)
                yield return new(entry.ModelId, commit.Revision, unchosenHub, problem);
        }

        string FindFileProblem(CommitAttachment commit)
        {
            if (torrent is null || store.Content.Attachments.ReadManifest(entry, commit) is not { } manifest)
                return "this node lacks its file list, and so could not check it";
            var rule = new HistoryFileRule(added, stored.ListNamedCode(entry, torrent, manifest));
            return rule.FindForbidden(CommitFile.From(manifest.Files)) is { } path ? HistoryFileRule.Explain(path) : "";
        }
    }

    /// <summary>
    /// Lists every server that the owner is known to have chosen for any model. Nothing records which models were
    /// proposals, so a commit that came from one of these is judged by its files alone.
    /// </summary>
    private HashSet<string> ListChosenHubs()
    {
        string[] hubs =
        [
            $"{HubServerUrl.Public}", options.HubEndpoint, store.Values.AdoptionHub.Get()?.Endpoint ?? "",
            settings.Latest.Get<Uri>(SettingTable.DashboardHub).AbsoluteUri,
            .. rules.All.Where(follower => !follower.Rule.IsMirror).Select(follower => follower.Rule.Hub),
            .. _downloadHubs,
        ];
        return [.. hubs.Select(hub => hub.TrimEnd('/'))];
    }

    private List<(ModelCommit Commit, string Reason)> ListOpen(SwarmView? view)
    {
        List<(ModelCommit, string)> open = [];
        foreach (var one in _found ?? [])
        {
            if (view?.Find(one.Model)?.Entry is not { } entry) continue;
            // A curator has since added a commit that is not history, or listed one again that has a later round.
            var commit = entry.Attachments.FirstOrDefault(
                attached => attached is { IsHistory: true, Round: 0 } && attached.Revision == one.Revision);
            if (commit is not null) open.Add((new ModelCommit(entry, commit), Explain(one)));
        }
        return open;
    }

    private static string Explain(UnreviewedCommit commit) => commit.FileProblem.Length > 0 ? commit.FileProblem
        : $"it came from {commit.Hub}, and this node has no record that you chose that server";
}
