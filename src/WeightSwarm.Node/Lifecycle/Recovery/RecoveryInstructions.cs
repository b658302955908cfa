using WeightSwarm.Core.Content.Models;
using WeightSwarm.Node.Networking.Manifests;

namespace WeightSwarm.Node.Lifecycle.Recovery;

/// <summary>The instructions that are stored on a donated disk for whoever finds it.</summary>
public static class RecoveryInstructions
{
    /// <summary>The recovery instructions that are written to the top of a donated folder.</summary>
    public const string Donation = """
        This folder holds machine-learning models, preserved by WeightSwarm.
        It may hold the last copy of some of them. Please keep it.

        Each folder in models/ is one model, or some parts of it. A file can have its
        full size and still be incomplete: missing parts read as zeros.

        With WeightSwarm (the first two need no daemon, key or network):

            weightswarm ls --from THIS_FOLDER
            weightswarm restore MODEL DIR --from THIS_FOLDER OTHER_DISKS...
            weightswarm donate SIZE THIS_FOLDER --take-over

        Without WeightSwarm, list the models and follow the README.txt of each:

            grep -H '^Model:' models/*/recovery*/README.txt

        """;

    /// <summary>Formats a model's provenance and the steps to recover it.</summary>
    internal static string DescribeModel(ModelContent content)
    {
        var entry = content.Entry;
        return string.Create(CultureInfo.InvariantCulture, $$"""
            {{DescribeEntry(entry)}}
            Size:         {{entry.Bytes}} bytes
            Files:        {{entry.Files}}, in ../{{Sanitise(content.Metainfo.Name)}}
            Info-hash v2: {{entry.ModelId}}
            Info-hash v1: {{Convert.ToHexStringLower(entry.InfoHashV1.AsSpan())}}

            This may be the last copy. It may also be incomplete: missing parts read as
            zeros, and other donated disks have them under the same info-hash. On FAT, exFAT
            and disk pools, a large file may be stored as a folder of slice-NNNNN files.

            RECOVERY WITH WEIGHTSWARM (no daemon, key or network needed)

                weightswarm restore {{entry.ModelId.ToString()[..16]}} DIR --from DISK...

            RECOVERY WITHOUT WEIGHTSWARM (a shell and GNU coreutils)

            Set OUT to the absolute path of a new folder. Run this in the folder that
            contains this text, once on each disk that has the model:

                while IFS="$(printf '\t')" read -r block stored file; do
                  mkdir -p "$(dirname "${OUT:?}/$file")" && touch "$OUT/$file"
                  [ ! -f "$stored" ] || dd if="$stored" of="$OUT/$file" bs=16384 \
                    seek="$block" conv=sparse,notrunc status=none
                done < layout.tsv
                (cd "$OUT" && sha256sum -c) < SHA256SUMS

            The model is complete when every file is reported OK. Later disks overwrite
            earlier ones, so start with the disk that you trust least.

            FILES IN THIS FOLDER (.pb is Protocol Buffers)

            model.torrent    BitTorrent v1 and v2 hashes of every piece
            SHA256SUMS       SHA-256 of every complete file; also in manifest.pb
            layout.tsv       offset in blocks of 16384 bytes, stored file, model file
            entry.pb         the catalogue entry
            signed-entry.pb  the entry as its curator signed it, if one did
            network-id.txt   needed to check that signature; omitted if it is private
            commit-proof.pb  git objects that bind the files to the revision, if any

            """) + DescribeCommits(entry);
    }

    private static string DescribeCommits(CatalogueEntry entry) => entry.Attachments.IsEmpty ? "" : $$"""

        OTHER COMMITS

        These commits changed only small files, such as the chat template. Each such file
        is here as attached-SHA256.bin, and commits.bin is entry.pb after its SHA-256.
        The last commit of the main branch is {{entry.GetLatestCommit().Revision}}.

        {{string.Join('\n', entry.Attachments.Select(commit => $"    {commit.Model}@{commit.Revision}"))}}

        Restore one by that name. Without WeightSwarm, recover the model as above, set
        COMMIT, and run this. Then delete the files that its checksum list does not name.

            while read -r hash file; do
              mkdir -p "$(dirname "${OUT:?}/$file")" && touch "$OUT/$file"
              [ ! -f "attached-$hash.bin" ] || cp "attached-$hash.bin" "$OUT/$file"
            done < "SHA256SUMS-${COMMIT:?}"
            (cd "$OUT" && sha256sum -c) < "SHA256SUMS-$COMMIT"

        """;

    /// <summary>Formats the first lines of <see cref="DescribeModel"/>, which no hash can confirm.</summary>
    internal static string DescribeEntry(CatalogueEntry entry) => $"""
        Model:        {Sanitise(entry.Model)}
        Revision:     {Sanitise(entry.Revision)}
        Licence:      {Sanitise(entry.Licence)}
        Source:       {Sanitise(entry.Source)}
        Origin:       {Sanitise(entry.Origin)}
        """;

    // Entries are untrusted text: they must not add lines to the instructions or control a terminal.
    private static string Sanitise(string text) => text.Length == 0 ? "-" : PlainText.ToPrintable(text, '?');
}
