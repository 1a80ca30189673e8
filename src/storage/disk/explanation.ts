// Turns the code of a DiskError into its cause and the command that fixes it, for the messages with which a node or a subcommand exits.
// It inspects the real file system, so code that runs in the simulator does not use it.

import { platform } from "../../platform/platform.ts";
import { DiskError } from "./disk.ts";
import { permissionProblem } from "./permissions.ts";

const unsupported: ReadonlySet<string> = new Set(["EINVAL", "ENOSYS", "ENOTSUP", "EOPNOTSUPP"]);
const localFileSystem = "Use a directory on a local file system, such as ext4 or XFS";

/** The message of `error`, with an explanation if it is a DiskError that has one. `directory` is the data directory, if one is in use. */
export function explainedMessage(error: Error, directory: string | null): string {
  const explanation = error instanceof DiskError ? explanationOf(error, directory) : null;
  return explanation === null ? error.message : `${error.message}. ${explanation}`;
}

/** Whether the file system lacks a call that every node needs. */
export function isUnsupportedCall({ attempt, code }: DiskError): boolean {
  if (attempt === "map" && code === "ENODEV") return true;
  return unsupported.has(code) && ["lock", "map", "sync", "sync the directory"].includes(attempt);
}

function explanationOf({ attempt, code, path, cause }: DiskError, directory: string | null): string | null {
  if (attempt === "lock" && (code === "ENOLCK" || unsupported.has(code)))
    return `The file system has no file locks (flock), which keep a second process out of the directory. ${localFileSystem}, or on NFS start the lock service: systemctl start rpc-statd`;
  if (attempt === "sync the directory" && unsupported.has(code))
    return `The file system cannot sync directories (fsync), so a power failure could lose acknowledged writes. ${localFileSystem}`;
  if (attempt === "sync" && unsupported.has(code))
    return `The file system cannot sync files (fsync), so a power failure could lose acknowledged writes. ${localFileSystem}`;
  if (attempt === "map" && (code === "ENODEV" || unsupported.has(code)))
    return `The file system cannot map files into memory (mmap). ${localFileSystem}`;
  switch (code) {
    case "EACCES":
    case "EPERM":
      return (
        permissionProblem(path, directory) ??
        "Owner and mode allow this access: check for an SELinux or AppArmor denial, and for an immutable file (lsattr)"
      );
    case "EROFS":
      return (
        "The file system is read-only for this process. Under systemd, add the directory to ReadWritePaths=; in a container, mount a writable volume there. " +
        "Otherwise look for disk errors (dmesg), and remount it: mount -o remount,rw <mount point>"
      );
    case "ENOLIBC":
      return platform.mayExecuteMemory()
        ? `The C library cannot be loaded: ${String(cause)}`
        : "The JavaScript engine has no executable memory for this system call: remove the limits ulimit -v and ulimit -d, or systemd's MemoryDenyWriteExecute";
    default:
      return null;
  }
}
