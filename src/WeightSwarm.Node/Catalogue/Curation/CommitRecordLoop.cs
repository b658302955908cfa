using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>
/// Keeps this node's entries and commit records in agreement. It records the commits of an entry from version 0.5, and
/// repeats in an entry the commits that another holder of the key attached.
/// </summary>
internal sealed partial class CommitRecordLoop(
    NetworkMembershipService network, CatalogueService catalogue, SigningKeySelector keys, SwarmHandle swarm,
    Clock clock, ILogger<CommitRecordLoop> log) : PeriodicLoop(clock)
{
    private Dictionary<Hash256, CommitList> _checked = [];
    private (long Catalogue, bool IsFounder)? _inputs;

    protected override long IntervalMs => swarm.PollTimings.CataloguePollMs;

    protected override async Task RunOnceAsync(CancellationToken stopping)
    {
        var inputs = (swarm.CatalogueVersion, network.IsFounder);
        if (inputs == _inputs || swarm.Charter is null) return;
        if (inputs.IsFounder != _inputs?.IsFounder) _checked.Clear();
        var entries = (await swarm.ListEntriesAsync(stopping)).Where(entry => !entry.Commits.All.IsEmpty).ToList();
        try
        {
            foreach (var entry in entries.Where(entry => _checked.GetValueOrDefault(entry.ModelId) != entry.Commits))
            {
                using var membership = await network.LockAsync(stopping);
                using var key = keys.FindForModel(entry.Model);
                if (key is not null) await catalogue.WriteCommitsAsync(key, entry.ModelId, _ => [], stopping);
            }
            (_inputs, _checked) = (inputs, entries.ToDictionary(entry => entry.ModelId, entry => entry.Commits));
        }
        catch (Exception e) when (e is CommandException or DaemonSetupException)
        {
            LogFailed(e.Message);
        }
    }

    [LoggerMessage(2814, LogLevel.Warning, "Could not sign the records of attached commits; will retry: {Problem}")]
    private partial void LogFailed(string problem);
}
