using WeightSwarm.Import.Anywhere.Searching;
using WeightSwarm.Import.Anywhere.Transfer;
using WeightSwarm.Import.Hubs;

namespace WeightSwarm.Import.Anywhere.Collecting;

/// <summary>
/// One run of a <see cref="CommitDownloader"/>. Searches and the transfer run in the background and are polled, so the
/// decisions need no locks. One copy is downloaded at a time, so that no byte is asked for twice.
/// </summary>
internal sealed class CommitDownloadLoop(
    ICopySearch search, ICopyTransfer transfer, ICommitTarget target, WaitPolicy policy, TimeProvider time)
    : IAsyncDisposable
{
    private static readonly TimeSpan _tick = TimeSpan.FromMilliseconds(250);

    private readonly NameQuery _query = search.Query;
    private readonly RepeatedSearch _searches = new(search, time);
    private readonly RemoteSources _sources = new(search.Query);
    private readonly CollectedFiles _files = new(search.Query, target);
    private readonly List<string> _created = [];
    private Turn? _turn;

    // The folder with every file that is still available.
    private CommitCoverage _forecast = new(0, [], false);
    private bool _lacksNeededFiles;

    // Counted in ticks, so that neither hashing nor a suspended machine uses up a holder's time.
    private TimeSpan _now, _lastData, _lastFlow;
    private long _totalBytes, _fetchedBytes, _stagedBytes;

    public async Task<CollectedCommit> RunAsync(
        IReadOnlyList<FoundCopy> known, IReadOnlyList<byte[]> proofs, CancellationToken cancellation)
    {
        var answers = known.Count == 0 ? await SearchFirstAsync(cancellation) : known.GroupBy(copy => copy.Holder)
            .Select(copies => new HolderAnswer(copies.Key, HolderStatus.Answered, [.. copies])).ToList();
        _files.Load(proofs);
        await ExamineAsync(_sources.Update(answers), cancellation);
        while (true)
        {
            await WatchTurnAsync();
            if (_sources.Update(await _searches.TakeAnswersAsync()) is { Count: > 0 } added)
                await ExamineAsync(added, cancellation);
            if (!ExpectsMore()) break;
            _turn ??= StartTurn();
            var isStarved = _turn?.Trial.IsStarved ?? true;
            if (!isStarved && _lastData == _now) _lastFlow = _now;
            _searches.StartIfDue(isStarved ? _now - _lastFlow : null, _sources.Holders);
            Report();
            await Task.Delay(_tick, time, cancellation);
            if (_turn is not { Attempt.IsBusy: true }) _now += _tick;
        }
        if (_turn is not null) await EndTurnAsync(_turn);
        return Finish();
    }

    public async ValueTask DisposeAsync()
    {
        if (_turn is not null) await _turn.Attempt.DisposeAsync();
        await _searches.DisposeAsync();
    }

    // All answers are awaited, or the quickest liar would be tried first.
    private async Task<List<HolderAnswer>> SearchFirstAsync(CancellationToken cancellation)
    {
        List<HolderAnswer> answers = [];
        _searches.StartIfDue(TimeSpan.Zero, []);
        while (!_searches.HasRecentResult)
        {
            target.Report(new CommitProgress(CommitPhase.Searching, 0, 0, 0, 0, ""));
            await Task.Delay(_tick, time, cancellation);
            answers.AddRange(await _searches.TakeAnswersAsync());
        }
        return answers;
    }

    private async Task ExamineAsync(List<FoundCopy> added, CancellationToken cancellation)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        var total = Math.Max(_totalBytes, CommitCoverage.Combine(_query, added).Wanted.Bytes);
        var examining = _files.ExamineAsync(added, stop.Token);
        try
        {
            while (!examining.IsCompleted)
            {
                var bytes = _files.Bytes;
                target.Report(new CommitProgress(CommitPhase.Verifying, bytes, Math.Max(bytes, total), 0, 0, ""));
                await Task.WhenAny(examining, Task.Delay(_tick, time, CancellationToken.None));
            }
        }
        finally
        {
            await stop.CancelAsync();
            await examining.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await examining;
        foreach (var match in _files.Kept) _sources.MarkKept(match.File.Path);
        UpdateForecast();
    }

    private void UpdateForecast()
    {
        _forecast = _files.Forecast(_sources.Pending);
        _totalBytes = _forecast.Wanted.Bytes;
        _lacksNeededFiles = _sources.All.Count > 0 && !_forecast.MissingWanted.IsEmpty
            && MissingFiles.AreNeeded(_forecast);
    }

    private bool ExpectsMore()
    {
        var idle = _now - _lastData;
        if (_turn is { Attempt.IsBusy: true }) return true;
        if (_sources.All.Any(source => policy.WaitsFor(source, idle, _now))) return true;
        var isAllListed = _forecast.Proof is not null && _forecast.MissingWanted.IsEmpty;
        var isComplete = isAllListed && !_sources.Pending.Any();
        if (isComplete || CommitErrors.FindLocal(_sources.All) is not null) return false;
        if (_searches.HasSlowAddress && policy.WaitsForSlowAddress(idle)) return true;
        if (!_searches.HasRecentResult) return true;
        return !isAllListed && policy.WaitsForUnlisted(_searches.HasSilentAddress, _lacksNeededFiles, idle);
    }

    private Turn? StartTurn()
    {
        if (_sources.Choose(_now) is not var (source, files)) return null;
        source.FirstTurn ??= _now;
        var copy = source.Copy;
        var attempt = new CopyAttempt(copy, files, () => _sources.ListSources(copy), transfer, target);
        return new Turn(source, attempt, new CopyTrial(source, files.Sum(one => one.File.Bytes), _now, policy.Timeout));
    }

    private async Task WatchTurnAsync()
    {
        if (_turn is not { } turn) return;
        Observe(turn);
        var mayYield = !turn.Attempt.IsBusy || turn.Source.IsRefuted;
        var hasEnded = turn.Attempt.IsOver;
        if (hasEnded || (mayYield && turn.Trial.TryYield(_sources.All))) await EndTurnAsync(turn);
    }

    private void Observe(Turn turn)
    {
        var (hasNewFile, hasFalseFile) = (false, false);
        while (turn.Attempt.Arrivals.TryDequeue(out var arrival))
        {
            turn.ArrivedBytes += arrival.Listed.Bytes;
            if (arrival.Proved is { } proved)
            {
                _files.Add(proved);
                _sources.MarkKept(proved.File.Path);
                _created.Add(proved.File.Path);
                turn.Source.ProvedBytes += proved.File.Bytes;
                hasNewFile = true;
            }
            else
            {
                _sources.Reject(turn.Source.Copy, arrival.Listed.Path);
                hasFalseFile = true;
            }
        }
        if (hasFalseFile) UpdateForecast();
        var status = turn.Attempt.TakeStatus();
        if (turn.Trial.Observe(status, hasNewFile, _now)) _lastData = _now;
        if (turn.Attempt.Status.DoneBytes is > 0 and var done) _stagedBytes = Math.Max(0, done - turn.ArrivedBytes);
    }

    private async Task EndTurnAsync(Turn turn)
    {
        var error = await turn.Attempt.StopAsync();
        Observe(turn);
        _turn = null;
        await turn.Attempt.DisposeAsync();
        _fetchedBytes += turn.Attempt.Status.ReceivedBytes;
        if (error is null) return;
        turn.Source.RecordError(error, _now);
        UpdateForecast();
    }

    private void Report()
    {
        var phase = _turn switch
        {
            { Attempt.Status.IsChecking: true } => CommitPhase.Verifying,
            { Attempt: { IsBusy: true, Status.BytesPerSecond: 0 } } => CommitPhase.Verifying,
            { Trial.IsPaused: false } => CommitPhase.Fetching,
            _ => CommitPhase.Waiting,
        };
        var status = _turn?.Attempt.Status;
        var file = _sources.Pending.FirstOrDefault()?.File.Path ?? _forecast.MissingWanted.FirstOrDefault() ?? "";
        target.Report(new CommitProgress(
            phase, Math.Min(_files.Bytes + _stagedBytes, _totalBytes), _totalBytes, status?.Peers ?? 0,
            status?.BytesPerSecond ?? 0, PlainText.Sanitise(file)));
    }

    private CollectedCommit Finish()
    {
        if (CommitErrors.FindLocal(_sources.All) is { } error) throw error;
        var coverage = _files.Describe();
        var found = _files.Forecast(_sources.All.SelectMany(source => source.Copy.Coverage.Matches));
        if (coverage.Files.IsEmpty) throw CommitErrors.ExplainEmpty(_query, _sources.All, found, _searches.Error);
        var unrefuted = _sources.All.Where(source => !source.IsRefuted).ToList();
        var bestCopy = unrefuted.MaxBy(source => source.ProvedBytes)?.Copy;
        // The same files give the same proof, whichever other copies were found.
        var proof = coverage.Proof!.Trim(coverage.Paths).ToBytes();
        return new CollectedCommit(coverage.Files, [.. _created], _fetchedBytes, proof, coverage, bestCopy)
        {
            Copies = unrefuted.ConvertAll(source => source.Copy),
            Found = found,
        };
    }

    private sealed record Turn(RemoteSource Source, CopyAttempt Attempt, CopyTrial Trial)
    {
        public long ArrivedBytes { get; set; }
    }
}
