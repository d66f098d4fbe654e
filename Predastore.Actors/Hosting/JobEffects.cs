namespace Predastore.Actors.Hosting;

/// <summary>
/// The harm that a job could do on restored or rolled-back metadata. Every job declares it, and <see cref="BackgroundJobs"/>
/// pauses a job with any effect until an administrator resumes it.
/// </summary>
[Flags]
public enum JobEffects
{
    /// <summary>It deletes no stored data, and changes nothing in another system.</summary>
    None = 0,

    /// <summary>It deletes or replaces objects, shards or backups.</summary>
    DeletesData = 1,

    /// <summary>It sends to another system, or takes work from one.</summary>
    ContactsOthers = 2,

    /// <summary>It holds back those effects itself, because it has a pause with its own resume command.</summary>
    PausesItself = 4,
}
