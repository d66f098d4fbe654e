namespace Predastore.Http.Admin.Reviews;

/// <summary>What a review cannot see.</summary>
internal static class ReviewNotes
{
    public const string ObjectAcls =
        "A single object can differ if it has an ACL of its own, or if another account has uploaded it.";

    public const string Outside = "Not listed: the holders of presigned URLs, replication from other stores, and administrators "
        + "who could grant themselves access.";
}
