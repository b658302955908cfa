using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.IntegrationTests.Support;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Node.FaultInjection;

/// <summary>Publishes records signed with the founder's key.</summary>
internal static class FounderRecordPublisher
{
    private const long EntryTtlMs = 86_400_000;

    /// <summary>
    /// Withdraws a model from the catalogue or, if active, restores it. The record is published through a daemon that
    /// has the model's entry.
    /// </summary>
    public static async Task SetActiveAsync(DaemonProcess founder, InProcessDaemon through, string model, bool active)
    {
        var swarm = await through.GetInboxAsync();
        var (entry, network) = await swarm.QueryAsync(
            core => (core!.Records.Where(r => r.Kind == RecordKind.Entry).Select(RecordBodyCodec.MapEntry)
                .Single(e => e.Model == model), core.Network), CancellationToken.None);
        using var key = NodeKey.Load(Directory.EnumerateFiles(founder.State, "founder-*.key").Single());
        // The current time is higher than any sequence number the founder's node has used.
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var record = RecordEnvelopeCodec.Write(
            key, network, RecordKind.Entry, entry.ModelId.ToArray(),
            RecordBodyCodec.MapEntry(entry with { Active = active }), (ulong)nowMs, nowMs, EntryTtlMs);
        await swarm.PublishAsync(record, CancellationToken.None);
        Assert.True(await swarm.QueryAsync(core => core!.Records.Any(r => r.Id == record.Id), CancellationToken.None));
    }
}
