using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Simulation.Churn;

/// <summary>A model of the catalogue. Its slices have consecutive numbers.</summary>
internal sealed class ChurnModel(int number, CatalogueEntry entry, int firstSlice)
{
    public int Number => number;
    public CatalogueEntry Entry => entry;
    public int FirstSlice => firstSlice;
    public int Slices { get; } = entry.Slices;
    public IEnumerable<int> SliceNumbers => Enumerable.Range(firstSlice, Slices);

    /// <summary>Number of slices with fewer durable replicas than the target.</summary>
    public int ShortSlices { get; set; } = entry.Slices;
    /// <summary>Since when some slice has had fewer durable replicas than the target.</summary>
    public long ShortSinceMs { get; set; }
    public bool IsLost { get; set; }
}
