using WeightSwarm.Core.Cluster.Views;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Content.Weights;
using WeightSwarm.Core.Replication.Planning.Counting;
using WeightSwarm.Core.Replication.Planning.Forecasts;
using WeightSwarm.Import.Add;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Import.Hubs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.Networking.Origins;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>Decides whether a hub's model has a place: on this node, or in parts on the network's nodes.</summary>
public sealed class NetworkRoom(
    DownloadSpace space, SwarmHandle swarm, SigningKeySelector keys, OriginRegistry origins, HubClientFactory clients,
    Clock clock)
{
    /// <summary>The start of the note that every download from a hub gets.</summary>
    public const string RoomNote = "the network has room for";

    private const int MaxListed = 5;

    /// <summary>Returns the size of the largest model of which the network could store one more whole copy.</summary>
    public long GetFreeBytes(SwarmView view, Instant now) =>
        AdditionForecast.GetRoomBytes(view, now, [.. space.UnreservedBytes.Values], space.FreeBytes);

    /// <summary>Checks that a download has a place, and returns notes on how the network will store it.</summary>
    /// <exception cref="CommandException">It has no place.</exception>
    internal async Task<List<string>> CheckAsync(HubAddPlan plan, DownloadPlan download, CancellationToken cancellation)
    {
        var (job, own) = (download.Job, space.FindRoom(download));
        var snapshot = await swarm.RequireSnapshotAsync(cancellation);
        var view = snapshot.View ?? throw SwarmHandle.NoNetwork();
        List<long> others =
        [
            .. space.UnreservedBytes.Where(other => other.Value > 0 && other.Key.Stored.Model != job.Model)
                .Select(other => other.Value),
        ];
        var presentBytes = own is null ? 0 : job.Bytes - space.CountMissingBytes(download, own);
        var forecast = AdditionForecast.Compute(
            view, snapshot.Now, new(job.Model, job.Licence, job.Bytes, job.Copies), others,
            space.FreeBytes + presentBytes);
        // This node's own space is certain, unless another model is counting on it.
        var isContested = others.Count > 0 || view.Models.Any(ModelArrival.IsArriving);
        if (forecast.Copies == 0 && (own is null || isContested))
            throw new CommandException(
                ErrorCode.NoRoom,
                $"{job.Model} needs {ByteSize.Format(job.Bytes)}, but the network lacks " +
                $"{ByteSize.Format(forecast.MissingBytes)} for one copy" +
                $"{(isContested ? ", counting the models that are still arriving" : "")}: donate more on any node " +
                $"with `weightswarm donate SIZE PATH`{SuggestSelection(plan)}");
        if (own is null)
        {
            job = job with { Donation = space.Choose(download).Id };
            var obstacle = plan.Known is not null ? "the network has lost some of it"
                : await FindObstacleAsync(job, plan.Model, plan.Access, cancellation);
            if (obstacle is not null) throw CreateRefusal(plan, job, view, obstacle);
        }
        return Describe(forecast, job.Copies > 0 ? job.Copies : view.Policy.Copies, isHeldHere: own is not null);
    }

    /// <summary>
    /// Says why one node must hold all of a model, as a clause; null if other nodes can fetch it from the hub. Requests
    /// one byte as they would, without a token.
    /// </summary>
    internal async Task<string?> FindObstacleAsync(
        StoredDownloadJob job, HubModel model, HubConnection access, CancellationToken cancellation)
    {
        const string Private = "its hub has a private address";
        if (model.IsGated) return "it is gated";
        if (keys.MustPropose(job.Model)) return "this node may only propose it";
        if (OriginUrl.Parse(access.Server.GetFilesUrl(model.Name, model.Commit), out _) is not { } origin
            || origins.GetRejectionReason(origin) is not null) return Private;
        if (space.FindTemporaryShortage(job, model.Files) is { } shortage) return shortage;

        // Behind a proxy, this node cannot connect as the others do.
        using var own = clients.CreateHttpClient(access);
        using var direct = origins.CreateClient();
        var http = own.Router.SelectProxy(access.Server.Root) is null ? direct : own;
        var largest = model.Files.MaxBy(file => file.Bytes)!;
        var (response, error) = await new HttpRangeDownloader(http, clock) { SkipsToRange = false, IsHub = true }
            .OpenAsync(new(origin, _ => (largest.Path, largest.Bytes)), 0, new(0, 0), origins.Timings, cancellation);
        response?.Dispose();
        // The download waits for the end of an outage, and reports a missing file.
        return error?.Kind switch
        {
            OriginErrorKind.RangeIgnored => HubRangeFetcher.IgnoresRanges,
            OriginErrorKind.NotAllowed => Private,
            OriginErrorKind.Refused => "its hub serves it only with a token",
            _ => null,
        };
    }

    private static List<string> Describe(AdditionForecast forecast, int target, bool isHeldHere)
    {
        var copies = Math.Max(1, forecast.Copies);
        var room = $"{RoomNote} {Plural.Format(copies, "copy", "copies")} of it";
        if (copies < target) room += $"; the target is {target}";
        List<string> notes = [room];
        List<string> yielding =
        [
            .. forecast.Yielding.Select(one => $"{Plural.Format(one.Copies, "copy", "copies")} of {one.Entry.Model}"),
        ];
        if (yielding.Count > 0)
            notes.Add($"to make room, nodes give up {SentenceFormatter.JoinFirst(yielding, MaxListed)}");
        if (!isHeldHere)
            notes.Add("this node checks every byte and keeps what fits; other nodes fetch the rest from the hub");
        return notes;
    }

    // Only some of a model's shards would be of no use.
    private static string SuggestSelection(HubAddPlan plan)
    {
        var quantisations = GgufQuantisationSelector.ListTags([.. plan.Model.Files.Select(file => file.Path)]);
        return plan.Options.Trigger == AddTrigger.Command && (plan.Choice.IsDataset || quantisations.Length > 1)
            ? ", or download only some files with --files" : "";
    }

    private CommandException CreateRefusal(HubAddPlan plan, StoredDownloadJob job, SwarmView view, string obstacle)
    {
        List<string> roomy =
        [
            .. view.Nodes.Values
                .Where(node => node.Id != view.Self && node is { Draining: false, AcceptsNothingNew: false })
                .Where(node => node.FreeBytes >= job.Bytes).OrderByDescending(node => node.FreeBytes)
                .Select(node => NodeName.Format(node.Name, $"{node.Id}")),
        ];
        var elsewhere = roomy.Count == 0 ? "no other node has room either, so"
            : $"add it on a node that has room ({SentenceFormatter.JoinFirst(roomy, MaxListed)}), or";
        return new CommandException(
            ErrorCode.NoRoom,
            $"{job.Model} needs {ByteSize.Format(job.Bytes)} on one node, because {obstacle}, but " +
            $"{space.DescribeShortage()}: {elsewhere} donate more with `weightswarm donate SIZE PATH`" +
            SuggestSelection(plan));
    }
}
