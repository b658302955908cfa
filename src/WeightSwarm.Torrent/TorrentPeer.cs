using System.Net;

namespace WeightSwarm.Torrent;

/// <summary>A connected peer.</summary>
/// <param name="Address">The peer's address.</param>
/// <param name="Client">The client name that it reports.</param>
/// <param name="Pieces">The number of pieces it has.</param>
/// <param name="DownloadedBytes">Bytes received from it, including protocol overhead.</param>
/// <param name="UploadedBytes">Bytes sent to it, including protocol overhead.</param>
public sealed record TorrentPeer(
    IPEndPoint Address, string Client, int Pieces, long DownloadedBytes, long UploadedBytes);
