namespace Predastore.Http.Protocol;

/// <summary>The answer to a request that the cluster can serve only after its upgrade.</summary>
internal static class Upgrading
{
    /// <param name="fault">What older nodes would do.</param>
    public static S3Exception Refusal(string fault) => S3Error.NotImplemented.Because(
        $"The cluster is being upgraded, and its older nodes {fault}. Nothing was changed. "
        + "An administrator must finish the upgrade with 's3d admin upgrade finish'.");
}
