using WeightSwarm.Core.Content.Torrents;
using WeightSwarm.Node.Networking.Manifests;
using WeightSwarm.Node.State.Store;
using WeightSwarm.Node.Storage.Donations;
using WeightSwarm.Platform.Disks;
using WeightSwarm.Platform.Linux;

namespace WeightSwarm.Node.Storage.Replicas.Donated;

/// <summary>
/// Divides a finished download among the donated folders that have its files; those outside the download's own folder
/// are symbolic links in it. Each slice goes to the folder of its last file.
/// </summary>
internal sealed class SpanningDownload
{
    private readonly ModelContent _content;
    private readonly List<(MetainfoFileEntry File, string Path, Donation Donation)> _files = [];
    private readonly Donation[] _homes;

    /// <exception cref="IOException">A file is unavailable, or is not in a donated folder.</exception>
    public SpanningDownload(ModelContent content, string source, IReadOnlyList<Donation> donations)
    {
        (_content, _homes) = (content, new Donation[content.Entry.Slices]);
        foreach (var file in content.Metainfo.Files)
        {
            var link = Path.Combine(source, file.Path);
            var path = DiskFiles.ReadLink(link) ?? link;
            var donation = donations.FirstOrDefault(each => Paths.IsWithin(path, each.Path))
                ?? throw new IOException($"'{path}' is no longer in a donated folder");
            _files.Add((file, path, donation));
            foreach (var slice in GetSlices(file)) _homes[slice] = donation;
        }
    }

    public IEnumerable<Donation> Donations => _homes.Distinct();

    public bool IsOnlyIn(Donation donation) => _files.TrueForAll(file => file.Donation.Id == donation.Id);

    public IEnumerable<int> GetSlices(Donation donation) =>
        Enumerable.Range(0, _homes.Length).Where(slice => _homes[slice] == donation);

    /// <summary>
    /// Durably creates the model's save folder in one donated folder. The download stays intact where hard links are
    /// supported, so this can be repeated after a crash.
    /// </summary>
    public void Place(Donation donation, string folder)
    {
        foreach (var (index, (file, path, home)) in _files.Index().OrderBy(each => each.Item.Donation != donation))
        {
            var slices = GetSlices(file).Where(slice => _homes[slice] == donation).ToList();
            if (slices.Count == 0 && file.Bytes > 0) continue;
            var target = Path.Combine(folder, _content.Metainfo.Name, file.Path);
            DiskFiles.CreateFolder(Path.GetDirectoryName(target)!);
            if (file.Bytes == 0) DiskFiles.CreateEmptyFile(target);
            else if (home != donation) CopyEnd(file, path, target, slices[0]);
            else if (!DiskFiles.TryHardLink(path, target, file.Bytes)) ScratchFiles.Move(path, target);
            if (home == donation) _files[index] = (file, target, home);
        }
        foreach (var each in DiskFiles.ListFolders(folder, "*", SearchOption.AllDirectories))
            DiskFiles.FlushFolder(each);
        DiskFiles.FlushFolder(folder);
        DiskFiles.FlushFolder(Path.GetDirectoryName(folder)!);
    }

    private IEnumerable<int> GetSlices(MetainfoFileEntry file) =>
        file.Bytes == 0 ? [] : _content.Entry.GetSlices(file.FirstPiece, file.Pieces);

    /// <summary>Copies the part of a file that is in its last slice, and leaves a hole before it.</summary>
    private void CopyEnd(MetainfoFileEntry file, string from, string to, int slice)
    {
        var (first, _) = _content.Entry.GetPieceRange(slice);
        using var input = DiskFiles.OpenStream(from, FileMode.Open, FileAccess.Read);
        using var output = DiskFiles.OpenStream(to, FileMode.CreateNew, FileAccess.Write);
        input.Position = output.Position = Math.Max(0, first - file.FirstPiece) * _content.Metainfo.PieceLength;
        input.CopyTo(output);
        output.Flush(flushToDisk: true);
    }
}
