namespace WeightSwarm.Core.Content.Torrents;

/// <summary>Checks that a hybrid torrent's v1 file list, with BEP 47 padding, matches its v2 files.</summary>
internal static class V1FileListValidator
{
    /// <summary>
    /// Returns an error, or null if the v1 file list matches the v2 files. Padding after the last file is optional,
    /// because libtorrent up to 2.0.7 omitted it.
    /// </summary>
    public static string? Validate(BencodeNode list, ImmutableArray<MetainfoFileEntry> files, out bool tailPadded)
    {
        tailPadded = true;
        if (list.Kind != BencodeKind.List) return "its v1 'files' value is not a list";
        using var entries = list.Items.GetEnumerator();
        for (var i = 0; i < files.Length; i++)
        {
            if (!entries.MoveNext()) return $"'{files[i].Path}' is in its v2 file tree but not in its v1 file list";
            if (!IsFile(entries.Current, files[i]))
                return $"its v1 files differ from its v2 files at '{files[i].Path}'";
            if (files[i].PadBytes == 0) continue;
            var hasNext = entries.MoveNext();
            if (hasNext && IsPad(entries.Current, files[i].PadBytes)) continue;
            tailPadded = hasNext || i < files.Length - 1;
            if (!tailPadded) continue;
            return $"its v1 files are missing {files[i].PadBytes} bytes of padding after '{files[i].Path}'";
        }
        return entries.MoveNext() ? "it lists more v1 files than v2 files" : null;
    }

    private static bool IsFile(BencodeNode entry, MetainfoFileEntry file) =>
        entry.Pairs.Count() == 2 && HasLength(entry, file.Bytes) && HasPath(entry, file.Path);

    private static bool IsPad(BencodeNode entry, long bytes) =>
        entry.Pairs.Count() == 3 && HasLength(entry, bytes)
        && HasPath(entry, ".pad/" + bytes.ToString(CultureInfo.InvariantCulture))
        && entry.TryGet("attr"u8, out var attr) && attr.TryGetString(out var flags) && flags.Span.SequenceEqual("p"u8);

    private static bool HasLength(BencodeNode entry, long bytes) =>
        entry.TryGet("length"u8, out var node) && node.TryGetInteger(out var length) && length == bytes;

    private static bool HasPath(BencodeNode entry, string path)
    {
        if (!entry.TryGet("path"u8, out var node)) return false;
        ReadOnlySpan<byte> rest = Encoding.UTF8.GetBytes(path);
        foreach (var item in node.Items)
        {
            if (!item.TryGetString(out var segment) || segment.IsEmpty || segment.Span.Contains((byte)'/'))
                return false;
            if (!rest.StartsWith(segment.Span)) return false;
            rest = rest[segment.Length..];
            if (rest.IsEmpty) rest = "/"u8;
            if (rest[0] != '/') return false;
            rest = rest[1..];
        }
        return rest.IsEmpty && node.Items.Any();
    }
}
