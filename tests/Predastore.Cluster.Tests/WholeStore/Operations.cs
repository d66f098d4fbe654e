using Predastore.Cluster.Tests.WholeStore.Steps;

namespace Predastore.Cluster.Tests.WholeStore;

/// <summary>All kinds of step. To add a feature, add its operation to a class in <c>Steps</c>, and its state to the model.</summary>
internal static class Operations
{
    public static readonly Operation[] All =
    [
        .. WriteSteps.All, .. VersionSteps.All, .. MultipartSteps.All, .. ReadSteps.All, .. BucketSteps.All, .. AccessSteps.All,
        .. StalledSteps.All, .. RewindSteps.All, .. BackupSteps.All, .. StorageSteps.All, .. GrowthSteps.All, .. PeerSteps.All,
        .. LoadSteps.All, .. FaultSteps.All,
    ];
}
