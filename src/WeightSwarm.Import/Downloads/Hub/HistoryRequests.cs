using System.Collections.Concurrent;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Import.Downloads.Jobs;
using WeightSwarm.Node.Catalogue.Curation;
using WeightSwarm.Node.State.Settings;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Platform.Threading;

namespace WeightSwarm.Import.Downloads.Hub;

/// <summary>
/// Remembers the hub from which each head was added, until its history has been read. A restart loses only the token
/// and the proxy's password. Thread-safe.
/// </summary>
public sealed class HistoryRequests(NodeStore store, SigningKeySelector keys, LiveSettings settings)
{
    /// <summary>Tells the reader of a preview that more than one commit is published.</summary>
    public const string Note =
        "earlier commits that differ only in cards, licences and files that loaders read are published too, with " +
        "their tags; the setting catalogue.earlier-commits turns that off";

    private readonly ConcurrentDictionary<(string Model, string Revision), HubConnection> _connections = new();

    /// <summary>Set when a head may have been catalogued.</summary>
    internal WakeSignal Changed { get; } = new();

    /// <summary>Whether the owner lets this node publish earlier commits.</summary>
    public bool IsEnabled => settings.Latest.Get<bool>(SettingTable.EarlierCommits);

    /// <summary>Whether adding a plan's commit makes this node publish earlier ones.</summary>
    internal bool LeadsToHistory(HubAddPlan plan)
    {
        if (!IsEnabled || !IsHead(plan)) return false;
        using var key = keys.FindForModel($"{plan.Name}");
        return key is not null;
    }

    /// <summary>Requests the history of a commit that is being added, if it is a head.</summary>
    internal void Record(HubAddPlan plan)
    {
        var (access, model) = (plan.Access, $"{plan.Name}");
        if (!IsHead(plan))
        {
            // The user may have cancelled the download of the head, to add only this commit.
            if (plan.Known is null) Remove(model, plan.Revision);
            return;
        }
        if (!LeadsToHistory(plan)) return;
        _connections[(model, plan.Revision)] = access with { Token = plan.Model.IsGated ? access.Token : "" };
        store.Values.HistoryHub(model, plan.Revision)
            .Save(new() { Endpoint = access.Hub, Proxy = ProofHubSelector.ToStored(access.Proxy) });
        if (plan.Download is null) Changed.Set();
    }

    /// <summary>Returns a request made since the daemon started, or null. Each request is a new instance.</summary>
    internal HubConnection? FindRecent(ModelCommit head) =>
        _connections.GetValueOrDefault((head.Model, head.Revision));

    /// <summary>Returns the hub of any open request, or null. Reads the database.</summary>
    internal HubConnection? Find(ModelCommit head)
    {
        if (FindRecent(head) is { } recent) return recent;
        var saved = store.Values.HistoryHub(head.Model, head.Revision).Get();
        return saved is null ? null : new(saved.Endpoint, Token: "", ProofHubSelector.ToVariables(saved.Proxy));
    }

    internal void Remove(string model, string revision)
    {
        _connections.TryRemove((model, revision), out _);
        store.Values.HistoryHub(model, revision).Save(null);
    }

    /// <summary>Whether a plan adds main, and not a revision at which main merely happens to be.</summary>
    private static bool IsHead(HubAddPlan plan) =>
        plan.Model.Aliases?.FindRef(GitRef.Main) is { IsIncidental: false };
}
