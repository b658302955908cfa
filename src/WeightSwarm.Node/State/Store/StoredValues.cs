using Google.Protobuf;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Records;

namespace WeightSwarm.Node.State.Store;

/// <summary>One value in the database. Thread-safe.</summary>
public sealed class StoredValue<T>(Database database, Func<SqlSession, T> read, Action<SqlSession, T> write)
{
    /// <summary>Reads the value from the database.</summary>
    public T Get() => database.Read(read);

    /// <summary>Durably replaces the value in one transaction. Null removes it.</summary>
    public void Save(T value) => database.Write(session => write(session, value));

    /// <summary>Saves the value unless an equal one is stored, which spares the database a new backup.</summary>
    public void SaveIfChanged(T value)
    {
        if (!EqualityComparer<T>.Default.Equals(Get(), value)) Save(value);
    }
}

/// <summary>A download to delete: the id of its donated folder, and its name among the models there.</summary>
public sealed record PostponedDeletion(Guid Donation, string Folder);

/// <summary>The node's single values. Their encodings are part of the stored format.</summary>
public sealed class StoredValues(Database database)
{
    /// <summary>The owner's pause request, even if it has expired.</summary>
    internal StoredValue<NodePauseRequest?> Pause => Numbers<NodePauseRequest>(
        [MetaKey.PausedUntil, MetaKey.PausedFor],
        n => n[0] is { } until ? new(until == long.MaxValue ? null : until, n[1]) : null,
        pause => [pause.UntilMs ?? long.MaxValue, pause.DurationMs]);

    internal StoredValue<UploadTotal?> UploadTotal => Numbers<UploadTotal>(
        [MetaKey.GivenBytes, MetaKey.GivenSince],
        n => n is [{ } bytes, { } since] ? new(bytes, since) : null, total => [total.Bytes, total.SinceMs]);

    internal StoredValue<MonthlyTrafficState?> MonthlyTraffic => Numbers<MonthlyTrafficState>(
        [
            MetaKey.TrafficMonth, MetaKey.TrafficBytes, MetaKey.TrafficRelayed, MetaKey.TrafficOutsiders,
            MetaKey.PreviousTraffic.For("month"), MetaKey.PreviousTraffic.For("bytes"),
            MetaKey.PreviousTraffic.For("relayed"), MetaKey.PreviousTraffic.For("outsiders"), MetaKey.TrafficChanged,
        ],
        n => ReadMonth(n) is { } current ? new(current, ReadMonth(n[4..]), n[8] ?? 0) : null,
        state => [.. WriteMonth(state.Current), .. WriteMonth(state.Previous), state.ChangedMs]);

    /// <summary>The monthly traffic cap in bytes: 0 for unlimited, or null if no command has set one.</summary>
    internal StoredValue<long?> TrafficCap => Number(MetaKey.TrafficCap);

    /// <summary>The id, in hex, of the one network in which the owner accepts having no redundancy.</summary>
    internal StoredValue<string?> SingleCopyNetwork =>
        Text<string>(MetaKey.SingleCopyNetwork, text => text, id => $"{id}");

    internal StoredValue<FewCopiesAcknowledgement?> FewCopies => Text<FewCopiesAcknowledgement>(
        MetaKey.FewCopies,
        text => text.Split(' ') is [var id, var first, var second]
            && int.TryParse(first, CultureInfo.InvariantCulture, out var nodes)
            && int.TryParse(second, CultureInfo.InvariantCulture, out var models) ? new(id, nodes, models) : null,
        few => $"{few.Network} {few.Nodes} {few.SingleCopyModels}");

    /// <summary>The nodes that have stored copies, in the network that this node was in at the time.</summary>
    internal StoredValue<StoringNodes?> StoringNodes => Text<StoringNodes>(
        MetaKey.StoringNodes,
        text => text.Split('\n') is [var first, .. var lines] && NetworkId.TryParse(first, out var network)
            ? new(network, [.. lines.Select(ParseStoringNode).OfType<StoringNode>()]) : null,
        saved => $"{saved.Network}{string.Concat(saved.Nodes.Select(node => $"\n{node.Id} {node.Name}"))}");

    /// <summary>This node's display name; null if the owner has chosen none.</summary>
    public StoredValue<string?> Name => Text<string>(MetaKey.NodeName, text => text, name => $"{name}");

    /// <summary>The nodes that the owner has blocked, in whichever network.</summary>
    public StoredValue<ImmutableSortedSet<NodeId>?> Blocked => Text<ImmutableSortedSet<NodeId>>(
        MetaKey.BlockedNodes,
        text => [.. text.Split(' ').SelectMany(id => NodeId.TryParse(id, out var node) ? new[] { node } : [])],
        nodes => $"{string.Join(' ', nodes)}");

    /// <summary>The nodes with which this one shares or shared a home, in whichever network.</summary>
    internal StoredValue<IReadOnlyList<Housemate>?> Housemates => Text<IReadOnlyList<Housemate>>(
        MetaKey.Housemates,
        text => [.. text.Split('\n').Select(ParseHousemate).OfType<Housemate>()],
        mates => $"{string.Join('\n', mates.Select(mate => $"{mate.Node} {mate.Round} {mate.Place}"))}");

    /// <summary>The core's timers that outlast a restart.</summary>
    internal StoredValue<IReadOnlyList<SavedTime>?> Times => Text<IReadOnlyList<SavedTime>>(
        MetaKey.CoreTimes,
        text => [.. text.Split('\n').Select(ParseTime).OfType<SavedTime>()],
        times => $"{string.Join('\n', times.Select(time => $"{time.Name} {time.AtMs} {time.KeepUntilMs}"))}");

    /// <summary>The published site that the daemon keeps current.</summary>
    public StoredValue<V1.KeptSite?> KeptSite => Text<V1.KeptSite>(
        MetaKey.Site, text => V1.KeptSite.Parser.ParseFrom(Convert.FromBase64String(text)),
        site => $"{Convert.ToBase64String(site.ToByteArray())}");

    /// <summary>How the latest <c>adopt</c> of a commit reached Hugging Face; null if none has recorded it.</summary>
    public StoredValue<V1.HubEnvironment?> AdoptionHub => Hub(MetaKey.AdoptionHub);

    /// <summary>The hub from which a head was added, until its history has been read.</summary>
    public StoredValue<V1.HubEnvironment?> HistoryHub(string model, string revision) =>
        Hub(MetaKey.HistoryHub.For($"{model}@{revision}"));

    /// <summary>The latest of an entry's commits under a name whose history has been read.</summary>
    public StoredValue<string?> HistoryHead(Hash256 entry, string model) =>
        Text<string>(MetaKey.HistoryHead.For($"{entry}:{model}"), id => id, id => $"{id}");

    /// <summary>The findings of the audit of history; null until it has run.</summary>
    public StoredValue<ImmutableList<UnreviewedCommit>?> UnreviewedCommits => Text<ImmutableList<UnreviewedCommit>>(
        MetaKey.UnreviewedCommits,
        text => [.. text.Split('\n').Select(UnreviewedCommit.Parse).OfType<UnreviewedCommit>()],
        commits => $"{string.Join('\n', commits.Select(commit => commit.Format()))}\n");

    /// <summary>The networks for which this node has signed a site with a key derived from its own.</summary>
    internal StoredValue<ImmutableList<NetworkId>?> SiteNetworks => Text<ImmutableList<NetworkId>>(
        MetaKey.SiteNetworks,
        text => [.. text.Split(' ').SelectMany(id => NetworkId.TryParse(id, out var one) ? new[] { one } : [])],
        networks => $"{string.Join(' ', networks)}");

    /// <summary>The download folders that are to be deleted once their hung disks respond; null if none.</summary>
    public StoredValue<ImmutableList<PostponedDeletion>?> PostponedDeletions => Text<ImmutableList<PostponedDeletion>>(
        MetaKey.PostponedDeletions,
        text =>
        [
            .. text.Split('\n').Select(line => line.Split(' ', 2))
                .Select(parts => new PostponedDeletion(Guid.Parse(parts[0]), parts[1])),
        ],
        deletions => $"{string.Join('\n', deletions.Select(one => $"{one.Donation} {one.Folder}"))}");

    /// <summary>When this node first ran a version that observes locations, in Unix milliseconds.</summary>
    internal StoredValue<long?> LocatingSince => Number(MetaKey.LocatingSince);

    /// <summary>The owner's request to drain. Its deadline covers the models that are here when it is saved.</summary>
    public StoredValue<NodeDrainRequest?> Drain => new(
        database,
        session => session.QueryOne(
            "SELECT since_ms, deadline_ms FROM drain",
            row => new NodeDrainRequest(row.GetInt64(0), row.IsDBNull(1) ? null : row.GetInt64(1))),
        (session, drain) =>
        {
            session.Execute(
                drain is null ? "DELETE FROM drain WHERE true"
                    : "INSERT OR REPLACE INTO drain (id, since_ms, deadline_ms) VALUES (1, $since, $deadline)",
                ("$since", drain?.SinceMs), ("$deadline", drain?.DeadlineMs));
            ModelFolderStateStore.SetInDonation(
                session, donation: null, ModelFolderStateKey.DrainDeadline, isSet: drain?.DeadlineMs is not null);
        });

    /// <summary>Removes the drain's deadline, unless the owner has replaced it. The drain continues.</summary>
    internal void EndDrainDeadline(long deadlineMs) =>
        database.Write("UPDATE drain SET deadline_ms = NULL WHERE deadline_ms = $ms", ("$ms", deadlineMs));

    /// <summary>The operator, site, autonomous system and country that the owner declared.</summary>
    public StoredValue<FailureDomainLabels> Labels => new(
        database,
        session => session.QueryOne(
            "SELECT operator, site, asn, country FROM label",
            row => new FailureDomainLabels(row.GetString(0), row.GetString(1), (uint)row.GetInt64(2), row.GetString(3)))
            ?? FailureDomainLabels.None,
        (session, labels) => session.Execute(
            "INSERT OR REPLACE INTO label (id, operator, site, asn, country) VALUES (1, $name, $site, $asn, $country)",
            ("$name", labels.Operator), ("$site", labels.Site), ("$asn", (long)labels.Asn),
            ("$country", labels.Country)));

    /// <summary>
    /// When this node first caught up with a peer after <c>keys restore</c>, in Unix milliseconds: 0 if it has yet to,
    /// and null if it was never restored.
    /// </summary>
    public StoredValue<long?> CaughtUpAfterRestore => Number(MetaKey.CaughtUpAfterRestore);

    /// <summary>When the state folder was searched for commits that version 0.5 dropped, in Unix ms.</summary>
    internal StoredValue<long?> DroppedCommitsSearched => Number(MetaKey.DroppedCommitsSearched);

    /// <summary>When this node's owner last withdrew a model, in Unix milliseconds; null if never.</summary>
    internal StoredValue<long?> WithdrawnHere(Hash256 model) => Number(MetaKey.WithdrawnHere.For(model));

    /// <summary>Whether a hub has said that a repository needs a login.</summary>
    public StoredValue<bool> GatedRepository(string repository) =>
        Flag(MetaKey.Gated.For(repository.ToLowerInvariant()));

    /// <summary>Whether the model card of a Git commit says that it needs a login.</summary>
    public StoredValue<bool> GatedCommit(string id) => Flag(MetaKey.Gated.For($"@{id}"));

    /// <summary>When a rule added a model while this node may have missed withdrawals, in Unix ms.</summary>
    internal StoredValue<long?> AddedWhileBehind(Hash256 model) => Number(MetaKey.AddedWhileBehind.For(model));

    /// <summary>Since when this database has recorded <see cref="WithdrawnHere"/>, in Unix milliseconds.</summary>
    internal StoredValue<long?> WithdrawalsRecordedSince => Number(MetaKey.WithdrawalsRecordedSince);

    internal StoredValue<V1.PendingRules?> PendingRules(NetworkId network) => Text<V1.PendingRules>(
        MetaKey.PendingRules.For(network), text => V1.PendingRules.Parser.ParseFrom(Convert.FromBase64String(text)),
        rules => $"{Convert.ToBase64String(rules.ToByteArray())}");

    /// <summary>The digest of the proposed entry that was last reviewed under a model's id or name.</summary>
    internal StoredValue<string?> ReviewedProposal(string key) =>
        Text<string>(MetaKey.Reviewed.For(key), t => t, t => $"{t}");

    /// <summary>How long a donation's volume has lacked its reserved free space, in milliseconds of uptime.</summary>
    internal StoredValue<long?> Shortage(Guid donation) => Number(MetaKey.Shortage.For(donation));

    /// <summary>The quota that the configuration file last applied to the folder at this path.</summary>
    public StoredValue<ConfiguredFolderQuota?> ConfiguredQuota(string path) => Text<ConfiguredFolderQuota>(
        MetaKey.ConfiguredQuota.For(path),
        text => text.Split(' ') is [var first, var second] && Guid.TryParse(first, out var id)
            && long.TryParse(second, CultureInfo.InvariantCulture, out var bytes) ? new(id, bytes) : null,
        quota => $"{quota.Id} {quota.Bytes}");

    /// <summary>The size that an environment variable last gave a donated folder; null if none did.</summary>
    public StoredValue<QuotaFromEnvironment?> EnvironmentQuota(string path) => Numbers<QuotaFromEnvironment>(
        [MetaKey.VariableSize.For(path), MetaKey.VariableSuperseded.For(path)],
        n => n[0] is { } bytes ? new(bytes, n[1]) : null, quota => [quota.Bytes, quota.Superseded]);

    /// <summary>The percentage that the configuration last gave a donated folder; null if it gave none.</summary>
    public StoredValue<MeasuredShare?> ConfiguredShare(string path) => Numbers<MeasuredShare>(
        [MetaKey.Share.For(path), MetaKey.ShareBytes.For(path)],
        n => n[0] is { } share && n[1] is { } bytes ? new(share, bytes) : null, size => [size.Share, size.Bytes]);

    /// <summary>Whether the owner has chosen not to donate space.</summary>
    public StoredValue<bool> DonationDeclined => Flag(MetaKey.DonationDeclined);

    /// <summary>Whether the database was restored or salvaged since the configured donations were last read.</summary>
    public StoredValue<bool> DonationsRestored => Flag(MetaKey.DonationsRestored);

    /// <summary>
    /// Each donation's quota in bytes when the restored backup was made. Null if the backup does not say, in which case
    /// it also lacks <see cref="ConfiguredQuota"/>.
    /// </summary>
    public StoredValue<Dictionary<Guid, long>?> BackedUpQuotas => Text<Dictionary<Guid, long>>(
        MetaKey.BackedUpQuotas,
        text => text.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(line => line.Split(' '))
            .ToDictionary(parts => Guid.Parse(parts[0]), parts => long.Parse(parts[1], CultureInfo.InvariantCulture)),
        quotas => $"{string.Join('\n', quotas.Select(quota => $"{quota.Key} {quota.Value}"))}");

    /// <summary>A folder's configuration at the first start after a restore, until its real size is known.</summary>
    public StoredValue<RestoredFolderSize?> SizeAtRestore(string path) => Text<RestoredFolderSize>(
        MetaKey.SizeAtRestore.For(path),
        text => text.Split(' ') is [var size, var awaitsDisk] ? new(size, awaitsDisk == bool.TrueString) : null,
        folder => $"{folder.Size} {folder.AwaitsDisk}");

    /// <summary>The node's id, if it was created by a version in which new nodes are findable by name.</summary>
    internal StoredValue<string?> FindableNode => Text<string>(MetaKey.FindableNode, id => id, id => $"{id}");

    /// <summary>The node's id, if it was created by a version in which new nodes limit their DHT traffic.</summary>
    internal StoredValue<string?> DhtLimitedNode => Text<string>(MetaKey.DhtLimitedNode, id => id, id => $"{id}");

    /// <summary>How often in a row the container was restarted for a missing volume; null if never.</summary>
    internal StoredValue<long?> VolumeRestarts => Number(MetaKey.VolumeRestarts);

    private StoredValue<V1.HubEnvironment?> Hub(MetaKey key) => Text<V1.HubEnvironment>(
        key, text => V1.HubEnvironment.Parser.ParseFrom(Convert.FromBase64String(text)),
        hub => $"{Convert.ToBase64String(hub.ToByteArray())}");

    private StoredValue<bool> Flag(MetaKey key) => new(
        database, session => session.GetMeta(key) is not null,
        (session, isSet) => session.SetMeta(key, isSet ? 1 : null));

    private StoredValue<long?> Number(MetaKey key) =>
        new(database, session => session.GetMeta(key), (session, value) => session.SetMeta(key, value));

    /// <summary>Stores a value as one number for each key. A missing key reads as null.</summary>
    private StoredValue<T?> Numbers<T>(MetaKey[] keys, Func<long?[], T?> decode, Func<T, long?[]> encode)
        where T : class => new(database, session => decode([.. keys.Select(session.GetMeta)]), (session, value) =>
        {
            var numbers = value is null ? null : encode(value);
            for (var i = 0; i < keys.Length; i++) session.SetMeta(keys[i], numbers?[i]);
        });

    private StoredValue<T?> Text<T>(MetaKey key, Func<string, T?> parse, Func<T, FormattableString> format)
        where T : class => new(
        database, session => session.GetMetaText(key) is { } text ? parse(text) : null,
        (session, value) => session.SetMeta(key, value is null ? null : FormattableString.Invariant(format(value))));

    private static Housemate? ParseHousemate(string line) =>
        line.Split(' ') is [var id, var first, var second] && NodeId.TryParse(id, out var node)
        && uint.TryParse(first, CultureInfo.InvariantCulture, out var round)
        && ulong.TryParse(second, CultureInfo.InvariantCulture, out var place) ? new(node, round, place) : null;

    private static StoringNode? ParseStoringNode(string line) =>
        line.Split(' ', 2) is [var id, var name] && NodeId.TryParse(id, out var node) ? new(node, name) : null;

    private static SavedTime? ParseTime(string line) => line.Split(' ') is [var name, var first, var second]
        && long.TryParse(first, CultureInfo.InvariantCulture, out var atMs)
        && long.TryParse(second, CultureInfo.InvariantCulture, out var untilMs) ? new(name, atMs, untilMs) : null;

    private static MonthTraffic? ReadMonth(long?[] n) =>
        n[0] is { } month ? new MonthTraffic((int)month, n[1] ?? 0, n[2] ?? 0) { OutsiderBytes = n[3] ?? 0 } : null;

    private static long?[] WriteMonth(MonthTraffic? month) =>
        [month?.Month, month?.Bytes, month?.RelayedBytes, month?.OutsiderBytes is > 0 and var bytes ? bytes : null];
}
