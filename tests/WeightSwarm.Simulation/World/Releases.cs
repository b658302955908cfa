using WeightSwarm.Core.Common.Values;
using WeightSwarm.Core.Content.Models;
using WeightSwarm.Core.Protocol.Messages;
using WeightSwarm.Core.Protocol.Proofs;

namespace WeightSwarm.Simulation.World;

/// <summary>
/// Simulates release challenges and the deletion of released slices. As in the daemon, a response follows from the
/// holder's disk and core at that moment.
/// </summary>
internal sealed class Releases(SimWorld world)
{
    private const int ProofMs = 300;

    /// <summary>Number of failure domains that contain only outsourcing nodes.</summary>
    public int FakeDomains { get; set; }

    /// <summary>Number of slices released with and without proofs of possession.</summary>
    public (int Proven, int Unproven) Released { get; private set; }

    public void Challenge(SimNode challenger, CoreOutput.PossessionChallengeRequest request)
    {
        var incarnation = challenger.Incarnation;
        var holder = world.GetNode(request.Holder);
        var (there, back) = (NextDelayMs(), NextDelayMs());
        world.In(there, () =>
        {
            var (outcome, ticket) = GetOutcome(challenger, holder, request);
            var after = outcome == StorageChallengeOutcome.Offline ? request.TimeoutMs - there : back;
            world.In(after, () =>
            {
                if (challenger.Incarnation == incarnation)
                    challenger.Handle(new CoreInput.PossessionChallengeEnded(
                        request.Holder, request.Model, request.Slice, request.Nonce, outcome, ticket), EventKind.Proof);
            });
        });
    }

    /// <summary>Ends a full proof quickly. The later challenge decides whether the holder has the slice.</summary>
    public void ProveEveryPiece(SimNode challenger, CoreOutput.StartFullProofRequest request)
    {
        var incarnation = challenger.Incarnation;
        world.In(ProofMs, () =>
        {
            if (challenger.Incarnation == incarnation)
                challenger.Handle(new CoreInput.FullProofEnded(request.Copy), EventKind.Proof);
        });
    }

    /// <summary>
    /// Releases a slice and checks I1 and I2: a proven release must leave the replica target met. A handover may leave
    /// two copies instead, unless nodes with ample room could make a further whole copy.
    /// </summary>
    public void Release(SimNode node, CoreOutput.TrashSliceRequest release)
    {
        var key = (release.Model, release.Slice);
        world.Log.Add(world.NowMs, node.Number, EventKind.Released, release.Slice);
        world.Log.Trace(world.NowMs, node.Number, $"releases slice {release.Slice}: {release.Reason}");
        Discard(node, key);
        Oracle.CheckBounds(node);
        Released = release.Unproven ? (Released.Proven, Released.Unproven + 1)
            : (Released.Proven + 1, Released.Unproven);
        var left = world.Oracle.CountCopies(release.Model, release.Slice, upOnly: false);
        var target = world.GetEntry(release.Model).Copies > 0
            ? world.GetEntry(release.Model).Copies : world.Policy.Copies;
        var makesRoom = release.Reason == ReleaseReason.MakeRoom;
        if (makesRoom) target = world.Policy.RescuesSingleCopies ? 2 : Math.Max(3, (target + 1) / 2);
        else if (release.Reason != ReleaseReason.Trim && !CanAddCopy(key.Model, key.Slice, target))
            target = Math.Min(target, 2);
        if (!release.Unproven && left < target - FakeDomains)
            throw new ScenarioFailedException(
                $"I2: node {node.Number} releases slice {release.Slice} and leaves {left} of {target} copies");
        var incarnation = node.Incarnation;
        // Data is deleted immediately if the owner or a fetch is waiting for the space.
        var retentionMs = makesRoom || node.Disk.UsedBytes > node.Disk.QuotaBytes ? 0 : world.Timings.TrashMs;
        world.In(retentionMs, () =>
        {
            if (node.Incarnation == incarnation) DeleteFromTrash(node, key);
        });
    }

    /// <summary>Whether a node with ample room lacks the slice, and could complete a copy by taking it.</summary>
    private bool CanAddCopy(Hash256 model, int slice, int target)
    {
        var ampleBytes = 2 * world.Entries.Sum(entry => entry.Bytes);
        var roomy = world.Nodes.Where(node => node.Disk.QuotaBytes >= ampleBytes
            && node is { Up: true, IsDraining: false, Disk.IsFull: false, Disk.Mounted: true }).ToList();
        bool HasTaker(int at) => roomy.Exists(node => !node.Disk.Has(model, at));
        return HasTaker(slice)
            && (roomy.Count >= target || Enumerable.Range(0, world.GetEntry(model).Slices).All(HasTaker));
    }

    /// <summary>
    /// A corrupt replica can be released and does not lower the count. One never held cannot be released.
    /// </summary>
    private static void Discard(SimNode node, (Hash256 Model, int Slice) key)
    {
        node.Disk.Trash.Remove(key);
        if (node.Disk.Intact.Remove(key, out var bytes)) node.Disk.Trash.Add(key, bytes);
        else if (node.Faults.IsCorrupt(key.Model, key.Slice)) node.Faults.MarkDetected(key.Model, key.Slice);
        else
            throw new ScenarioFailedException(
                $"node {node.Number} releases slice {key.Slice}, which it does not have");
    }

    private static void DeleteFromTrash(SimNode node, (Hash256 Model, int Slice) key)
    {
        if (!node.Disk.Trash.Remove(key)) return;
        node.Handle(new CoreInput.TrashedSlicesChanged(key.Model, SliceSet.Create(
            node.Disk.Trash.Keys.Where(k => k.Model == key.Model).Select(k => k.Slice))), EventKind.Released);
        node.Transfers.ReportCapacity();
    }

    private (StorageChallengeOutcome Outcome, long TicketMs) GetOutcome(
        SimNode challenger, SimNode holder, CoreOutput.PossessionChallengeRequest request)
    {
        if (!holder.Awake || !world.Net.CanExchange(challenger.Number, holder.Number) ||
            !holder.Disk.IsAvailable((request.Model, request.Slice)))
            return (StorageChallengeOutcome.Offline, 0);
        var ticket = holder.Core.GetReleaseTicketMs(request.Model, request.Slice);
        if (world.Audits.Outsourcers.Contains(holder.Number))
            return (world.Audits.GetOutsourcedOutcome(holder, request.Model, request.Slice), ticket);
        var held = holder.Disk.Has(request.Model, request.Slice) &&
            holder.Core.Held.TryGetValue(request.Model, out var slices) && slices.Contains(request.Slice);
        return (held ? StorageChallengeOutcome.Proven : StorageChallengeOutcome.NotHeld, ticket);
    }

    private int NextDelayMs() => 5 + (int)world.Random.NextBelow(ProofMs);
}
