namespace WeightSwarm.Import.Follow;

/// <summary>
/// Merges a complete listing into what a rule knows. A repository is identified by its server's id, and by its name
/// only if there is none. Dates cannot identify a publication, because a repository may have been private for weeks, so
/// anything that was unavailable at the last check is one.
/// </summary>
internal sealed class ListingMerger
{
    private readonly FollowState _state;
    private readonly long _nowMs;
    private readonly List<(ListedRepository Listed, FollowedRepository? Known)> _pairs;
    private readonly HashSet<string> _listedKeys, _continuedKeys, _withdrawnCommits;
    private readonly ILookup<string, FollowedRepository> _byFormerName;
    private readonly bool _hasLabGone;

    public ListingMerger(FollowState state, IReadOnlyList<ListedRepository> listing, long nowMs)
    {
        (_state, _nowMs) = (state, nowMs);
        var all = state.ListOwn().ToList();
        var byId = all.Where(known => known.Listed.HasId).ToLookup(known => known.Listed.Id);
        _listedKeys = [.. listing.Select(listed => listed.Key)];
        _continuedKeys = [.. listing.Where(KeepsItsName).Select(listed => listed.Key)];
        // A server that gives one id to several repositories does not rename any of them twice.
        _pairs =
        [
            .. listing.Select(listed => (listed, KeepsItsName(listed) ? state.Repositories[listed.Key]
                : byId[listed.Id].FirstOrDefault(known => _continuedKeys.Add(known.Key)))),
        ];
        _withdrawnCommits = [.. all.Where(known => known.WasWithdrawn).Select(known => known.Listed.Commit)];
        _byFormerName = all.SelectMany(known => known.FormerNames, (known, name) => (known, name))
            .ToLookup(one => one.name, one => one.known);
        _hasLabGone = state.Rule is { IsMirror: false, Organisation: not null }
            && all.Exists(known => known is { WasCatalogued: true, Listed.HasId: true })
            && !_pairs.Exists(pair => pair.Known is { NewOwner: null });
    }

    public ImmutableDictionary<string, FollowedRepository> Merge()
    {
        var absent = _state.ListOwn().Where(known => !_listedKeys.Contains(known.Key)).ToList();
        // A site can list any number of ids over time.
        var removed = absent.Where(known => _continuedKeys.Contains(known.Key)
            || known is { Listed.IsOnSite: true, IsGone: true, WasCharged: false, WasWithdrawn: false });
        var gone = absent.Select(known => known.IsGone ? known : known with { IsGone = true, GoneMs = _nowMs });
        return _state.Repositories
            .SetItems(gone.Concat(_pairs.Select(pair => Merge(pair.Listed, pair.Known)))
                .Select(one => KeyValuePair.Create(one.Key, DropTakenNames(one))))
            .RemoveRange(removed.Select(known => known.Key));
    }

    private bool KeepsItsName(ListedRepository listed)
    {
        if (!_state.Repositories.TryGetValue(listed.Key, out var known)) return false;
        return !listed.HasId || !known.Listed.HasId || known.Listed.Id == listed.Id;
    }

    private FollowedRepository DropTakenNames(FollowedRepository repository) =>
        repository with { FormerNames = repository.FormerNames.RemoveAll(_listedKeys.Contains) };

    private FollowedRepository Merge(ListedRepository listed, FollowedRepository? known)
    {
        var merged = known is null ? Create(listed) : Continue(known, listed);
        if (merged.NewOwner is { IsWholeLab: true } && !_hasLabGone) merged = merged with { NewOwner = null };
        var previous = _state.Repositories.GetValueOrDefault(listed.Key) ?? _byFormerName[listed.Key].FirstOrDefault();
        return previous is null || ReferenceEquals(previous, known) ? merged : Replace(previous, merged);
    }

    private FollowedRepository Create(ListedRepository listed) => new(listed, _nowMs, IsNew: _state.WasChecked)
    {
        Bytes = listed.Site?.Bytes ?? 0,
        BusySinceMs = _nowMs,
        WasWithdrawn = listed.IsServed && _withdrawnCommits.Contains(listed.Commit),
        // Whoever registers the name of a deleted organisation must not publish under it.
        NewOwner = _hasLabGone ? new(_nowMs, IsWholeLab: true) : null,
    };

    private FollowedRepository Continue(FollowedRepository known, ListedRepository listed)
    {
        var before = known.Listed;
        var isNoLongerGated = before.IsGated && !listed.IsGated;
        var merged = known with
        {
            Listed = listed.HasId ? listed : listed with { Id = before.Id },
            IsNew = known.IsNew || isNoLongerGated,
            IsGone = false,
            GoneMs = 0,
        };
        if (listed.Site is { } site) return merged with { Bytes = site.Bytes };
        if (before.Name != listed.Name) merged = merged with { FormerNames = known.FormerNames.Add(before.Name) };
        if ((before.Name, before.Commit, before.Licence) == (listed.Name, listed.Commit, listed.Licence)) return merged;
        var isCancelled = known.Verdict?.Code == FollowCode.Cancelled;
        merged = merged with { Head = null, Verdict = isCancelled ? known.Verdict : null };
        if (before.Commit == listed.Commit) return merged;
        return merged with
        {
            SeenMs = _nowMs,
            BusySinceMs = _nowMs - known.SeenMs > QuietTime.MaxMs ? _nowMs : known.BusySinceMs,
            IsNew = merged.IsNew || known.WasCatalogued || known.Verdict?.Code == FollowCode.Incomplete
                || listed.IsRecent(_nowMs),
            Bytes = 0,
            Failures = 0,
            Requires = null,
        };
    }

    /// <summary>Gives a repository the name that another one had.</summary>
    private FollowedRepository Replace(FollowedRepository previous, FollowedRepository repository)
    {
        var change = previous.NewOwner;
        var wasInUse = previous.WasCatalogued || previous.WasCharged;
        if (change is null && wasInUse)
            change = new(_nowMs, previous.Listed.Id);
        if (change is not null)
            repository = repository with { NewOwner = change.FormerId == repository.Listed.Id ? null : change };
        if (previous.Key != repository.Key || _continuedKeys.Contains(previous.Key)) return repository;
        // Its record ends here, but its entries stay in the catalogue.
        return repository with
        {
            WasCatalogued = repository.WasCatalogued || previous.WasCatalogued,
            WasWithdrawn = repository.WasWithdrawn || previous.WasWithdrawn,
            ChargedBytes = Math.Max(repository.ChargedBytes, previous.ChargedBytes),
            Charges = repository.Charges?.SetItems(previous.Charges ?? []) ?? previous.Charges,
        };
    }
}
