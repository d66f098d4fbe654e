using Predastore.Actors.Metadata;

namespace Predastore.Http.Iam;

/// <summary>Makes the row of one of MinIO's stock policies; null if the name is none. A higher layer translates them.</summary>
/// <param name="call">Its account has no policy of that name.</param>
/// <param name="name">The name, like <c>readwrite</c>.</param>
/// <param name="stores">True to store the row with the call, because somebody gets the policy.</param>
internal delegate Task<IdentityRow?> StockPolicySource(IamCall call, string name, bool stores);
