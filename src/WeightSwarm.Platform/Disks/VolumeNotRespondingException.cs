namespace WeightSwarm.Platform.Disks;

/// <summary>A folder's disk or file server hangs. This says nothing about the data there.</summary>
public sealed class VolumeNotRespondingException(Disk disk)
    : IOException($"the volume of {disk.Folder} is not responding");
