using System.Net;

namespace WeightSwarm.Torrent;

/// <summary>A connected peer, with the client name it reports and the number of pieces it has.</summary>
public sealed record TorrentPeer(IPEndPoint Address, string Client, int Pieces);
