namespace Predastore.Shards.Disk;

/// <summary>How long a disk may be silent. Only <see cref="Hung"/> makes it fail; the shorter times only end a wait.</summary>
public static class DiskDeadlines
{
    /// <summary>The default command timeout of Linux for SCSI and NVMe drives. Until then a call may still succeed.</summary>
    public static readonly TimeSpan Hung = TimeSpan.FromSeconds(30);

    /// <summary>A mirror drops a member, which costs a whole rebuild. Writes wait meanwhile, and time out after 30 s.</summary>
    public static readonly TimeSpan Mirror = TimeSpan.FromSeconds(15);

    /// <summary>New shards and metadata requests go elsewhere, but only until the call returns.</summary>
    public static readonly TimeSpan Stalled = TimeSpan.FromSeconds(10);

    /// <summary>A queue whose threads are all stuck refuses further transfers, because each would hold memory.</summary>
    public static readonly TimeSpan QueueStuck = TimeSpan.FromSeconds(5);

    /// <summary>Work on several disks continues without the answer of one.</summary>
    public static readonly TimeSpan Look = TimeSpan.FromSeconds(3);
}
