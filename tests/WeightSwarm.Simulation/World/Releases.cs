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
    public int Feigned { get; set; }

    /// <summary>Number of slices released with and without proofs of possession.</summary>
    public (int Proven, int Unproven) Given { get; private set; }

    public void Challenge(SimNode asker, CoreOutput.RequestProof ask)
    {
        var life = asker.Life;
        var holder = world.NodeOf(ask.Holder);
        var (there, back) = (Way(), Way());
        world.In(there, () =>
        {
            var (outcome, ticket) = AnswerOf(asker, holder, ask);
            var after = outcome == ChallengeOutcome.Offline ? ask.TimeoutMs - there : back;
            world.In(after, () =>
            {
                if (asker.Life == life)
                    asker.Handle(new CoreInput.ProofEnded(
                        ask.Holder, ask.Model, ask.Slice, ask.Nonce, outcome, ticket), EventKind.Receipt);
            });
        });
    }

    /// <summary>Releases a slice and checks I1 and I2: a proven release must leave the replica target met.</summary>
    public void GiveUp(SimNode node, CoreOutput.MoveToTrash release)
    {
        var key = (release.Model, release.Slice);
        world.Log.Add(world.NowMs, node.Number, EventKind.Released, release.Slice);
        world.Log.Say(world.NowMs, node.Number, $"releases slice {release.Slice}: {release.Reason}");
        Discard(node, key);
        Oracle.Bounds(node);
        Given = release.Unproven ? (Given.Proven, Given.Unproven + 1) : (Given.Proven + 1, Given.Unproven);
        var left = world.Oracle.Copies(release.Model, release.Slice, upOnly: false);
        var wanted = world.Entry(release.Model).Copies > 0 ? world.Entry(release.Model).Copies : world.Policy.Copies;
        if (!release.Unproven && left < wanted - Feigned)
            throw new ScenarioFailedException(
                $"I2: node {node.Number} releases slice {release.Slice} and leaves {left} of {wanted} copies");
        var life = node.Life;
        // Data over the quota is deleted immediately, because the owner is waiting for the space.
        var restMs = node.Disk.UsedBytes > node.Disk.QuotaBytes ? 0 : world.Timings.TrashMs;
        world.In(restMs, () =>
        {
            if (node.Life == life) Empty(node, key);
        });
    }

    /// <summary>
    /// A corrupt replica can be released and does not lower the count. One never held cannot be released.
    /// </summary>
    private static void Discard(SimNode node, (Hash256 Model, int Slice) key)
    {
        node.Disk.Trash.Remove(key);
        if (node.Disk.Intact.Remove(key, out var bytes)) node.Disk.Trash.Add(key, bytes);
        else if (node.Faults.IsRotten(key.Model, key.Slice)) node.Faults.Found(key.Model, key.Slice);
        else
            throw new ScenarioFailedException(
                $"node {node.Number} releases slice {key.Slice}, which it does not have");
    }

    private static void Empty(SimNode node, (Hash256 Model, int Slice) key)
    {
        if (!node.Disk.Trash.Remove(key)) return;
        node.Handle(new CoreInput.TrashHeld(key.Model, SliceSet.Create(
            node.Disk.Trash.Keys.Where(k => k.Model == key.Model).Select(k => k.Slice))), EventKind.Released);
        node.Transfers.TellRoom();
    }

    private (ChallengeOutcome Outcome, long TicketMs) AnswerOf(
        SimNode asker, SimNode holder, CoreOutput.RequestProof ask)
    {
        if (!holder.Awake || !world.Net.Reaches(asker.Number, holder.Number) ||
            !holder.Disk.Reaches((ask.Model, ask.Slice)))
            return (ChallengeOutcome.Offline, 0);
        var ticket = holder.Core.GetReleaseTicketMs(ask.Model, ask.Slice);
        if (world.Audits.Outsourcers.Contains(holder.Number))
            return (world.Audits.Fetched(holder, ask.Model, ask.Slice), ticket);
        var held = holder.Disk.Has(ask.Model, ask.Slice) &&
            holder.Core.Held.TryGetValue(ask.Model, out var slices) && slices.Contains(ask.Slice);
        return (held ? ChallengeOutcome.Proven : ChallengeOutcome.NotHeld, ticket);
    }

    private int Way() => 5 + (int)world.Random.NextBelow(ProofMs);
}
