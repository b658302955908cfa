using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Gossip;
using WeightSwarm.Node.State.Swarm;
using WeightSwarm.Platform.Runtime;

namespace WeightSwarm.Node.Catalogue.Curation;

/// <summary>Gives each commit in this node's entries from version 0.5 a record of its own.</summary>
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
