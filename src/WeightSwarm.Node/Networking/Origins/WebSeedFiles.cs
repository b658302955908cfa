using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Networking.Origins;

/// <summary>The files that an engine may request from the web seeds of one torrent. Immutable.</summary>
internal sealed class WebSeedFiles
{
    private readonly string _torrentName;
    private readonly (string Path, long Bytes)[] _files;
    private readonly Dictionary<string, int> _indexes = [];

    public WebSeedFiles(ModelContent content)
        : this(content.Metainfo.Name, content.Metainfo.Files.Select(file => (file.Path, file.Bytes))) =>
        Content = content;

    public WebSeedFiles(ThirdPartyTorrent torrent)
        : this(torrent.Name, torrent.Files.Select(file => (file.Path, file.Bytes)))
    {
    }

    private WebSeedFiles(string torrentName, IEnumerable<(string Path, long Bytes)> files)
    {
        (_torrentName, _files) = (torrentName, [.. files]);
        // A third party's torrent may repeat a path.
        foreach (var (index, file) in _files.Index()) _indexes.TryAdd(file.Path, index);
    }

    /// <summary>The model; null for a third party's torrent, whose pieces may span several files.</summary>
    public ModelContent? Content { get; }

    /// <summary>The name for messages.</summary>
    public string Name => Content?.Entry.Model ?? PlainText.Sanitise(_torrentName);

    public (string Path, long Bytes) this[int file] => _files[file];

    /// <summary>
    /// Returns the index of the file for a path below the web seed; -1 if there is none. The path is the torrent's name
    /// followed by the file's path. For a single-file torrent libtorrent sends only the name, even if the file is in a
    /// folder of that name.
    /// </summary>
    public int Find(string path)
    {
        if (_files.Length == 1 && path == _torrentName) return 0;
        if (path.StartsWith(_torrentName + "/", StringComparison.Ordinal)) path = path[(_torrentName.Length + 1)..];
        return _indexes.GetValueOrDefault(path, -1);
    }
}
