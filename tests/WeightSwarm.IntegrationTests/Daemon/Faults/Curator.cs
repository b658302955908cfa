using WeightSwarm.Core.Protocol.Records;
using WeightSwarm.IntegrationTests.Daemon.Support;
using WeightSwarm.Node.State.Store;

namespace WeightSwarm.IntegrationTests.Daemon.Faults;

/// <summary>Speaks with the key of the network's founder.</summary>
internal static class Curator
{
    private const long EntryTtlMs = 86_400_000;

    /// <summary>Takes a model out of the catalogue, or (active) puts it in again; the record goes out through a daemon
    /// that knows its entry.</summary>
    public static async Task SayAsync(DaemonProcess founder, InProcessDaemon through, string model, bool active)
    {
        var inbox = await through.InboxAsync();
        var (entry, network) = await inbox.QueryAsync(
            core => (core!.Records.Where(r => r.Kind == RecordKind.Entry).Select(RecordBodies.MapEntry)
                .Single(e => e.Model == model), core.Network), CancellationToken.None);
        using var key = NodeKey.Load(Directory.EnumerateFiles(founder.State, "founder-*.key").Single());
        // Numbered by the clock, which is above the numbers that the founder's node has used.
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        var record = EnvelopeCodec.Write(
            key, network, RecordKind.Entry, entry.ModelId.ToArray(),
            RecordBodies.MapEntry(entry with { Active = active }), (ulong)nowMs, nowMs, EntryTtlMs);
        await inbox.PublishAsync(record, CancellationToken.None);
        Assert.True(await inbox.QueryAsync(core => core!.Records.Any(r => r.Id == record.Id), CancellationToken.None));
    }
}
