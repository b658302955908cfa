namespace WeightSwarm.Core.Common.Names;

/// <summary>
/// The restricted Damerau-Levenshtein distance: the number of insertions, deletions, substitutions and adjacent swaps,
/// with no character edited twice.
/// </summary>
public static class EditDistance
{
    /// <summary>Computes the distance, in time proportional to the product of the lengths.</summary>
    public static int Compute(string a, string b)
    {
        var (older, old, row) = (new int[b.Length + 1], new int[b.Length + 1], new int[b.Length + 1]);
        for (var j = 0; j <= b.Length; j++) row[j] = j;
        for (var i = 1; i <= a.Length; i++)
        {
            (older, old, row) = (old, row, older);
            row[0] = i;
            for (var j = 1; j <= b.Length; j++)
            {
                var replaced = old[j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
                row[j] = Math.Min(replaced, Math.Min(old[j], row[j - 1]) + 1);
                if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1])
                    row[j] = Math.Min(row[j], older[j - 2] + 1);
            }
        }
        return row[b.Length];
    }
}
