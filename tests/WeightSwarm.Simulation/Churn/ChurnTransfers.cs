using WeightSwarm.Core.Common.Policies;

namespace WeightSwarm.Simulation.Churn;

/// <summary>
/// Simulates slice transfers. Each step of a transfer comes from the running holder with the fewest uploads, whose
/// uplink is shared between them.
/// </summary>
internal sealed class ChurnTransfers(ChurnWorld world)
{
    /// <summary>Starts a fetch and claims the slice.</summary>
    public void Fetch(ChurnNode fetcher, int slice, ulong score, RepairUrgency urgency, long wantedSinceMs)
    {
        var transfer = new Transfer
        {
            Slice = slice,
            Fetcher = fetcher.Number,
            Score = score,
            Urgency = urgency,
            WantedSinceMs = wantedSinceMs,
            ProgressAtMs = world.NowMs,
        };
        fetcher.Fetching.Add(transfer);
        fetcher.FreeBytes -= ChurnSettings.SliceBytes;
        world.Slices[slice].Claims.Add(transfer);
        world.Figures.RecordFetchStart(world.NowMs);
        world.Schedule(world.NowMs + 2 * ChurnSettings.Second, ChurnEventKind.TransferStep, slice, 0, transfer);
        world.Policy.OnSliceChanged(slice);
    }

    /// <summary>Handles the end of a step, or a retry to find a source.</summary>
    public void OnStep(Transfer transfer)
    {
        if (transfer.Ended) return;
        Receive(transfer);
        if (transfer.Percent >= 100)
        {
            Complete(transfer);
            return;
        }
        if (!world.Policy.IsStillWanted(transfer) || world.NowMs - transfer.ProgressAtMs > world.Setting.TimeoutMs)
        {
            Cancel(transfer);
            return;
        }
        RequestStep(transfer);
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
        world.Figures.RepairedBytes += ChurnSettings.SliceBytes * world.Policy.StepPercent / 100;
    }

    private void RequestStep(Transfer transfer)
    {
        ChurnNode? best = null;
        foreach (var holder in world.Slices[transfer.Slice].Holders)
            if (world.Nodes[holder].On && (best is null || world.Nodes[holder].Uploads < best.Uploads))
                best = world.Nodes[holder];
        if (best is null)
        {
            WaitForSource(transfer);
            return;
        }
        transfer.Source = best.Number;
        best.Uploads++;
        var bits = ChurnSettings.SliceBytes * 8 * world.Policy.StepPercent / 100;
        var durationMs = bits * best.Uploads / (world.Setting.UpBitsPerSecond / 1_000);
        world.Schedule(world.NowMs + durationMs, ChurnEventKind.TransferStep, transfer.Slice, 0, transfer);
    }

    /// <summary>Waits for a holder to come online, also waking up when other nodes time out the claim.</summary>
    private void WaitForSource(Transfer transfer)
    {
        world.Policy.OnSliceChanged(transfer.Slice);
        var next = world.NowMs + ChurnSettings.Minute;
        ReadOnlySpan<long> timeouts = [world.Timings.LastCopy.ClaimTtlMs, world.Timings.FewCopies.ClaimTtlMs];
        foreach (var timeout in timeouts)
            if (transfer.ProgressAtMs + timeout >= world.NowMs)
                next = Math.Min(next, transfer.ProgressAtMs + timeout + 1);
        world.Schedule(next, ChurnEventKind.TransferStep, transfer.Slice, 0, transfer);
    }

    private void Complete(Transfer transfer)
    {
        var fetcher = world.Nodes[transfer.Fetcher];
        End(transfer);
        world.Slices[transfer.Slice].Claims.Remove(transfer);
        fetcher.Fetching.Remove(transfer);
        world.AddCopy(fetcher, transfer.Slice);
        world.Figures.FetchesCompleted++;
        world.Figures.Repairs[(int)transfer.Urgency].Add(world.NowMs - transfer.WantedSinceMs);
        world.Policy.OnSliceChanged(transfer.Slice);
        world.Policy.OnFetchEnded(transfer);
    }

    private void Cancel(Transfer transfer)
    {
        Interrupt(transfer);
        WithdrawClaim(transfer);
        world.Policy.OnFetchEnded(transfer);
    }

    /// <summary>Stops a transfer. Its claim remains until the node withdraws it or is noticed to be offline.</summary>
    public void Interrupt(Transfer transfer)
    {
        if (transfer.Ended) return;
        End(transfer);
        world.Figures.FetchesCancelled++;
        world.Figures.WastedBytes += ChurnSettings.SliceBytes * transfer.Percent / 100;
        world.Nodes[transfer.Fetcher].FreeBytes += ChurnSettings.SliceBytes;
    }

    /// <summary>Withdraws a transfer's claim.</summary>
    public void WithdrawClaim(Transfer transfer)
    {
        world.Nodes[transfer.Fetcher].Fetching.Remove(transfer);
        if (world.Slices[transfer.Slice].Claims.Remove(transfer)) world.Policy.OnSliceChanged(transfer.Slice);
    }

    private void End(Transfer transfer)
    {
        (transfer.Ended, transfer.ProgressAtMs) = (true, world.NowMs);
        if (transfer.Source >= 0) world.Nodes[transfer.Source].Uploads--;
        transfer.Source = -1;
    }
}
