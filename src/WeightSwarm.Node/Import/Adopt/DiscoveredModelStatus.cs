using WeightSwarm.Core.Content.Models;

namespace WeightSwarm.Node.Import.Adopt;

/// <summary>How well the network has replicated a model found on this machine.</summary>
internal enum SharingStatus
{
    /// <summary>The network has no complete replica.</summary>
    Missing,
    Few,
    Safe,
    Shared,
    /// <summary>This node has proposed the model for the catalogue, but no curator has accepted it.</summary>
    Proposed,
    /// <summary>The model is in the catalogue, but this node does not track its replicas. Other nodes do.</summary>
    Unknown,
}

/// <summary>The replication status in the network of one model found on this machine.</summary>
/// <param name="Sharing">The overall status.</param>
/// <param name="Entry">The catalogued model that it matches in full or in part; null if there is none.</param>
/// <param name="Copies">Replicas of the least replicated slice that count towards the target.</param>
/// <param name="Target">Target number of replicas.</param>
/// <param name="IsPartial">Whether the catalogued model has files that are not present locally.</param>
/// <param name="IsTooSmall">Whether the local files cover no complete slice.</param>
internal sealed record DiscoveredModelStatus(
    SharingStatus Sharing, CatalogueEntry? Entry, int Copies, int Target, bool IsPartial, bool IsTooSmall);
