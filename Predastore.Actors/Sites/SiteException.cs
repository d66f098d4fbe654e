namespace Predastore.Actors.Sites;

/// <summary>A step of a site is refused. The message says why, for administrators.</summary>
public sealed class SiteException(string message) : Exception(message);
