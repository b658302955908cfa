using WeightSwarm.Control.Adding;
using WeightSwarm.Control.Replies;
using WeightSwarm.Node.State.Diagnostics;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.V1;

namespace WeightSwarm.Cli.Output;

/// <summary>Text output of <c>status</c>: a short summary for the node's owner.</summary>
internal static class StatusSummaryPrinter
{
    private const int MaxFetches = 3, MaxFollowRules = 5, MaxDependencyNotes = 3, MaxRefusals = 5;

    // Lower rates are just gossip traffic.
    private const ulong MinBytesPerSecond = 10_000;

    public static void Write(TextOutput text, StatusReply reply, IReadOnlyCollection<TroubleInfo> diagnostics)
    {
        DiagnosticReport.WriteSummary(text, diagnostics);
        DiagnosticReport.WriteActionable(text, diagnostics, now: null);
        text.Line();
        var check = reply.DescribeCheck();
        if (check is null || reply.ModelsHeld > 0)
            text.Hanging("", LocalHoldingFormatter.Summarise(reply, showsSize: true));
        if (check is not null) text.Hanging("", $"{check}.");
        if (reply.Unlisted.Count > 0) text.Hanging("", UncataloguedModelHints.Summarise((uint)reply.Unlisted.Count));
        foreach (var model in reply.Unlisted.Where(UncataloguedModelMessages.IsRefused).Take(MaxRefusals))
            text.Hanging("", $"{UncataloguedModelMessages.FormatRefusal(model)}.");
        text.Line();
        text.Field("Your disk", FormatDisk(reply));
        text.Field("Now", FormatActivity(reply, diagnostics));
        foreach (var fetch in reply.Fetches.Take(MaxFetches)) text.Field("Fetching", FormatFetch(fetch, text.Clock));
        if (reply.Fetches.Count > MaxFetches)
            text.Field("Fetching", $"{reply.Fetches.Count - MaxFetches} more: `weightswarm jobs` lists them");
        foreach (var model in reply.Arriving.Take(MaxFetches))
            text.Field("Arriving", $"{model.GetLabel()}, {ModelStatusText.FormatArrived(model.Arriving ?? new())}");
        if (reply.Arriving.Count > MaxFetches)
            text.Field("Arriving", $"{reply.Arriving.Count - MaxFetches} more: `weightswarm ls` lists them");
        if (reply.Traffic?.DownLimitedBy is { Length: > 0 } down) text.Field("Download", down);
        if (reply.Traffic?.UpLimitedBy is { Length: > 0 } up) text.Field("Upload", up);
        var rules = text.GetShownCount(reply.Following.Count, MaxFollowRules);
        foreach (var rule in reply.Following.Take(rules))
            text.Field("Following", $"{rule.Source}: {FollowFormatter.FormatProgress(rule, text.Now)}");
        if (reply.Following.Count > rules)
            text.Field("Following", $"{reply.Following.Count - rules} more: `weightswarm follow` lists them");
        if (reply.Limits?.Monthly is { } month) text.Field("This month", TrafficFormatter.FormatMonth(month));
        if (reply.Traffic?.SinceStart is { } totals) text.Field("All traffic", FormatTotals(totals));
        if (TrafficFormatter.FormatRelay(reply.Traffic?.Relay, text.ShowsDetails) is { } relay)
            text.Field("Relay", relay);
        if (reply.Gateway is { } gateway) WriteGateway(text, gateway);
        text.Field("Network", FormatNetwork(reply));
        if (reply.Reach is { UnreachableHolders.Count: > 0 })
            text.Field("No path to", UnreachableNodeFormatter.FormatHolders(reply));
        if (text.IsWide) DiagnosticReport.WriteNotes(text, diagnostics, text.Now);
        else WriteNotes(text, reply);
    }

    private static void WriteGateway(TextOutput text, GatewayInfo gateway)
    {
        text.Field("Gateway",
            $"{Plural.Format(gateway.Visitors, "visitor")} with {Plural.Format(gateway.Requests, "request")} now; " +
            $"{ByteSize.FormatCompact(gateway.SentBytes)} sent, {ByteSize.FormatCompact(gateway.FetchedBytes)} " +
            "fetched since startup");
        var refused = (long)(gateway.RefusedAtLimit + gateway.RefusedWithoutData);
        text.Field("Refused", refused == 0 ? "no requests"
            : $"{Plural.Format(refused, "request")}: {gateway.RefusedAtLimit} at the gateway's limits, " +
                $"{gateway.RefusedWithoutData} for lack of data");
        if (gateway.ShareUsedUntilMs > 0)
            text.Field("Closed",
                "visitors have used up their share of the monthly cap, and are refused until next month. " +
                "To raise the cap: `weightswarm limits set --monthly SIZE`");
    }

    private static void WriteNotes(TextOutput text, StatusReply reply)
    {
        var notes = reply.Troubles.Where(t => t is { Gravity: "note", Name: not "paused", Brief.Length: > 0 }).ToList();
        notes.RemoveAll(note => note.Name == DiagnosticKinds.Checking.Name);
        // A founder who waits for the first member looks here to learn why nobody arrives.
        if (reply.Inbound?.PortsToForward is { Length: > 0 } ports
            && notes.Exists(note => note.Name == DiagnosticKinds.NoSpareNode.Name))
            text.Field("Note", $"for a friend to join, forward the ports {ports} on your router");
        // The next step is printed above, and stands for the shortage of nodes.
        if (DiagnosticGrouper.FindNextStep(reply.Troubles) is not null)
            notes.RemoveAll(note => note.NextStep || note.Name == DiagnosticKinds.NoSpareNode.Name);
        var steps = notes.FindAll(t => t.Name == DiagnosticKinds.NoBackup.Name
            || t.Name == DiagnosticKinds.NoSpareNode.Name || t.Name == DiagnosticKinds.TargetLow.Name);
        foreach (var step in steps) text.Field("Note", $"{step.Brief}. {DiagnosticReport.GetFirstRemedy(step)}");
        notes.RemoveAll(steps.Contains);
        var inFull = notes.FindAll(t => t.Name == DiagnosticKinds.DhtUnlimited.Name);
        // The problem of a model that lacks space already names the same nodes.
        if (!reply.Troubles.Any(t => t.Name == DiagnosticKinds.ModelAtRisk.Name))
            inFull.AddRange(notes.Where(t => t.Name == DiagnosticKinds.WithdrawnKept.Name));
        inFull.AddRange(notes.Where(t => t.Name == DiagnosticKinds.DependencyMissing.Name).Take(MaxDependencyNotes));
        foreach (var note in inFull) text.Field("Note", $"{note.Text}. {note.Remedy}");
        notes.RemoveAll(inFull.Contains);
        var briefs = string.Join("; ", notes.Select(t => t.Brief).Distinct());
        if (notes.Count > 0) text.Field("Note", $"{briefs}: run `weightswarm status --wide` for details");
    }

    private static string FormatTotals(TrafficTotals totals)
    {
        var dht = ByteSize.FormatCompact(totals.DhtSentBytes + totals.DhtReceivedBytes);
        var gossip = ByteSize.FormatCompact(totals.GossipSentBytes + totals.GossipReceivedBytes);
        return $"{ByteSize.FormatCompact(totals.SentBytes)} sent, {ByteSize.FormatCompact(totals.ReceivedBytes)} " +
            $"received since startup (DHT {dht}, messages and checks {gossip})";
    }

    private static string FormatDisk(StatusReply reply)
    {
        if (reply is { Donations.Count: 0, ModelsHeld: 0, Gateway: not null }) return "a gateway needs no donation";
        if (reply.Donations.Count == 0)
            return reply.ModelsHeld == 0 ? "nothing donated yet: `weightswarm donate SIZE`"
                : "nothing donated; only your own files are shared";
        var donated = Sum(donation => donation.QuotaBytes);
        var used = Sum(donation => donation.UsedBytes);
        if (LocalHoldingFormatter.AreAllDisksMissing(reply))
            return $"{ByteSize.FormatCompact(donated)} donated, currently unavailable";
        var unavailable = reply.Donations.Count(donation => donation.GetState() != DonationState.Present);
        if (unavailable == reply.Donations.Count)
            return $"{ByteSize.FormatCompact(donated)} donated, currently not accepting new data";
        // An empty donation still contains a few metadata files.
        return $"{ByteSize.FormatCompact(donated)} donated, " +
            $"{(used < 1_000_000 ? "nothing" : ByteSize.FormatCompact(used))} used, " +
            $"{ByteSize.FormatCompact(Sum(GetFreeBytes))} free"
            + (reply.Donations.Count == 1 ? "" : $", in {reply.Donations.Count} folders");

        ulong Sum(Func<DonationInfo, ulong> bytes) =>
            reply.Donations.Aggregate(0UL, (sum, donation) => sum + bytes(donation));
    }

    /// <summary>
    /// Returns how many more bytes a donated folder can take. Both its quota and its volume's free space limit this;
    /// space reserved for the owner does not count as free.
    /// </summary>
    private static ulong GetFreeBytes(DonationInfo donation) =>
        donation.GetState() != DonationState.Present ? 0 : Math.Min(
            donation.QuotaBytes - Math.Min(donation.QuotaBytes, donation.UsedBytes),
            donation.VolumeFreeBytes - Math.Min(donation.VolumeFreeBytes, donation.ReserveBytes));

    private static string FormatActivity(StatusReply reply, IReadOnlyCollection<TroubleInfo> diagnostics)
    {
        // The command in the diagnostic's remedy includes the user's --state.
        string GetRemedy(PauseReasonInfo reason) =>
            diagnostics.FirstOrDefault(t => t.Name == "paused" && t.About == reason.Name)?.Remedy ?? reason.Remedy;
        if (reply.Paused.Count > 0)
            return string.Join("; ", reply.Paused.Select(reason => $"paused {reason.Text}: {GetRemedy(reason)}"));
        var (up, down) = (reply.Traffic?.Up ?? 0, reply.Traffic?.Down ?? 0);
        return (up >= MinBytesPerSecond, down >= MinBytesPerSecond) switch
        {
            (true, true) => $"sending {ByteSize.FormatCompact(up)}/s, receiving {ByteSize.FormatCompact(down)}/s",
            (true, false) => $"sending {ByteSize.FormatCompact(up)}/s",
            (false, true) => $"receiving {ByteSize.FormatCompact(down)}/s",
            _ => "nothing is being copied",
        };
    }

    public static string FormatFetch(FetchInfo fetch, TimeProvider clock)
    {
        var progress = fetch.Bytes == 0 ? ""
            : $", {ByteSize.FormatCompact(fetch.BytesDone)} of {ByteSize.FormatCompact(fetch.Bytes)}";
        var end = fetch.WaitsFor.Length > 0 ? $", waiting: {fetch.WaitsFor}"
            : fetch.ExpectedMs == 0 ? ""
            : $", expected around {FriendlyTime.Format(fetch.ExpectedMs, clock)}"
                + CopyProgressFormatter.FormatTimeLeft(fetch.ExpectedMs, clock.GetUtcNow());
        return fetch.GetLabel() + progress + end + (fetch.Path.Length > 0 ? $"; {fetch.Path}" : "");
    }

    private static string FormatNetwork(StatusReply reply) => reply.Network switch
    {
        null => "none yet",
        { CharterKnown: false } => "joining; waiting for the network rules",
        { Name: var name } when reply.NodesKnown == 0 => $"{name}, no other nodes yet",
        var network => $"{network.Name}, {Plural.Format(reply.NodesKnown, "other node")}, "
            + (reply.NodesOnline == 0 && reply.Troubles.Any(t => t is { Name: "nobody-online", Gravity: not "note" })
                ? "unreachable"
                : reply.NodesOnline < reply.NodesKnown ? $"{reply.NodesOnline} online"
                : reply.NodesKnown == 1 ? "online" : "all online"),
    };
}
