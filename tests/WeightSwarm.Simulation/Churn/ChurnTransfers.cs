using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Simulates slice transfers. Each step of a transfer comes from the running holder with the fewest uploads, whose
/// uplink is shared between them.
/// </summary>
internal sealed class ChurnTransfers(ChurnWorld world)
{
    /// <summary>Starts a fetch and claims the slice.</summary>
    public void Fetch(ChurnNode taker, int slice, ulong score, Urgency urgency, long wantedSinceMs)
    {
        var transfer = new Transfer
        {
            Slice = slice,
            Taker = taker.Number,
            Score = score,
            Urgency = urgency,
            WantedSinceMs = wantedSinceMs,
            ProgressAtMs = world.NowMs,
        };
        taker.Fetching.Add(transfer);
        taker.FreeBytes -= ChurnSetting.SliceBytes;
        world.Slices[slice].Claims.Add(transfer);
        world.Figures.Started(world.NowMs);
        world.At(world.NowMs + 2 * ChurnSetting.Second, ChurnEvent.Chunk, slice, 0, transfer);
        world.Policy.SliceChanged(slice);
    }

    /// <summary>Handles the end of a step, or a retry to find a source.</summary>
    public void Chunk(Transfer transfer)
    {
        if (transfer.Ended) return;
        Receive(transfer);
        if (transfer.Percent >= 100)
        {
            Complete(transfer);
            return;
        }
        if (!world.Policy.StillWanted(transfer) || world.NowMs - transfer.ProgressAtMs > world.Setting.TimeoutMs)
        {
            GiveUp(transfer);
            return;
        }
        Ask(transfer);
    }

    private void Receive(Transfer transfer)
    {
        if (transfer.Source < 0) return;
        var source = world.Nodes[transfer.Source];
        source.Uploads--;
        transfer.Source = -1;
        transfer.ProgressAtMs = world.NowMs;
        // A source that went offline during the step may not have sent it.
        if (!source.On || !source.Held.Contains(transfer.Slice)) return;
        transfer.Percent += world.Policy.StepPercent;
        world.Figures.RepairedBytes += ChurnSetting.SliceBytes * world.Policy.StepPercent / 100;
    }

    private void Ask(Transfer transfer)
    {
        ChurnNode? best = null;
        foreach (var holder in world.Slices[transfer.Slice].Holders)
            if (world.Nodes[holder].On && (best is null || world.Nodes[holder].Uploads < best.Uploads))
                best = world.Nodes[holder];
        if (best is null)
        {
            Wait(transfer);
            return;
        }
        transfer.Source = best.Number;
        best.Uploads++;
        var bits = ChurnSetting.SliceBytes * 8 * world.Policy.StepPercent / 100;
        var took = bits * best.Uploads / (world.Setting.UpBitsPerSecond / 1_000);
        world.At(world.NowMs + took, ChurnEvent.Chunk, transfer.Slice, 0, transfer);
    }

    /// <summary>Waits for a holder to come online, also waking up when other nodes time out the claim.</summary>
    private void Wait(Transfer transfer)
    {
        world.Policy.SliceChanged(transfer.Slice);
        var next = world.NowMs + ChurnSetting.Minute;
        foreach (var timeout in (ReadOnlySpan<long>)[world.Timings.U0.ClaimTtlMs, world.Timings.U1.ClaimTtlMs])
            if (transfer.ProgressAtMs + timeout >= world.NowMs)
                next = Math.Min(next, transfer.ProgressAtMs + timeout + 1);
        world.At(next, ChurnEvent.Chunk, transfer.Slice, 0, transfer);
    }

    private void Complete(Transfer transfer)
    {
        var taker = world.Nodes[transfer.Taker];
        End(transfer);
        world.Slices[transfer.Slice].Claims.Remove(transfer);
        taker.Fetching.Remove(transfer);
        world.AddCopy(taker, transfer.Slice);
        world.Figures.Done++;
        world.Figures.Repairs[(int)transfer.Urgency].Add(world.NowMs - transfer.WantedSinceMs);
        world.Policy.SliceChanged(transfer.Slice);
        world.Policy.Fetched(transfer);
    }

    private void GiveUp(Transfer transfer)
    {
        Break(transfer);
        Drop(transfer);
        world.Policy.Fetched(transfer);
    }

    /// <summary>Stops a transfer. Its claim remains until the node withdraws it or is noticed to be offline.</summary>
    public void Break(Transfer transfer)
    {
        if (transfer.Ended) return;
        End(transfer);
        world.Figures.GivenUp++;
        world.Figures.WastedBytes += ChurnSetting.SliceBytes * transfer.Percent / 100;
        world.Nodes[transfer.Taker].FreeBytes += ChurnSetting.SliceBytes;
    }

    /// <summary>Withdraws a transfer's claim.</summary>
    public void Drop(Transfer transfer)
    {
        world.Nodes[transfer.Taker].Fetching.Remove(transfer);
        if (world.Slices[transfer.Slice].Claims.Remove(transfer)) world.Policy.SliceChanged(transfer.Slice);
    }

    private void End(Transfer transfer)
    {
        (transfer.Ended, transfer.ProgressAtMs) = (true, world.NowMs);
        if (transfer.Source >= 0) world.Nodes[transfer.Source].Uploads--;
        transfer.Source = -1;
    }
}
