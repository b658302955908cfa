namespace WeightSwarm.Torrent.Engine;

/// <summary>
/// Makes a session encrypt every peer connection while it has a private torrent. libtorrent has no such setting for a
/// single torrent. Thread-safe.
/// </summary>
internal sealed class EncryptionToggle(Action<string> applySettings)
{
    private readonly Lock _lock = new();
    private int _privateCount, _publicCount;
    private bool _isRequired;

    public bool IsRequired => Volatile.Read(ref _isRequired);

    /// <summary>Call before libtorrent gets the torrent.</summary>
    public void OnAdding(bool isPrivate) => Count(isPrivate, 1);

    /// <summary>Call after libtorrent has been told to remove the torrent.</summary>
    public void OnRemoved(bool isPrivate) => Count(isPrivate, -1);

    private void Count(bool isPrivate, int change)
    {
        lock (_lock)
        {
            if (isPrivate) _privateCount += change;
            else _publicCount += change;
            // An empty session stays as it is, because a private torrent is often removed only to be added again.
            if (_privateCount + _publicCount == 0 || _isRequired == _privateCount > 0) return;
            applySettings(LibtorrentSettingsBuilder.FormatEncryption(isRequired: _privateCount > 0));
            _isRequired = _privateCount > 0;
        }
    }
}
