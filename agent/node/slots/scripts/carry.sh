#!/bin/sh
# carry FROM TO: the root TO gets the local files and the local accounts of the root FROM.
. ./local-files.sh

carry() (
  cd "$1" || exit
  list=$(mktemp) archive=$2/.carried.tar
  trap 'rm -f "$list" "$archive"' EXIT
  # Accounts of the system come with the image; people, their groups and root's password with the machine.
  # The last two tell who is a person.
  for file in shadow gshadow subuid subgid group passwd; do
    [ -e "etc/$file" ] || continue
    cp -p "$2/etc/$file" "$2/etc/.$file"
    awk -F: -v OFS=: -v file=$file '
      part == "ids" {
        if ($3 < 1000 || $3 >= 60000) next
        if (NF > 4) users[$1] = 1
        if ((NF == 4) == (file ~ /^g/)) people[$1] = 1
        next
      }
      part == "from" { members[$1] = $4; if ($1 in people) own[++count] = $0; if ($1 == "root") root = $0; next }
      $1 in people { next }
      $1 == "root" && file == "shadow" { $0 = root }
      file ~ /^g/ {
        kept = ""
        n = split($4, names, ",")
        for (i = 1; i <= n; i++) if (!(names[i] in users)) kept = kept "," names[i]
        n = split(members[$1], names, ",")
        for (i = 1; i <= n; i++) if (names[i] in users) kept = kept "," names[i]
        $4 = substr(kept, 2)
      }
      { print }
      END { for (i = 1; i <= count; i++) print own[i] }
    ' part=ids etc/passwd "$2/etc/passwd" etc/group "$2/etc/group" part=from "etc/$file" part=to "$2/etc/$file" >"$2/etc/.$file"
    mv "$2/etc/.$file" "$2/etc/$file"
  done

  kept_files "$1" >"$list"
  # A root that has run before may have a key that was revoked since.
  kept_files "$2" | comm -z -23 - "$list" | (cd "$2" && xargs -0 -r rm -f --)
  # With their folders, for owners and modes. The tar of the other root knows its ids and its links.
  sed -z -n -E ':up; p; s,/[^/]*$,,; t up' "$list" | sort -z -u |
    (umask 077 && tar --create --file "$archive" --no-recursion --null --files-from - || [ $? = 1 ])
  chroot "$2" tar --extract --keep-directory-symlink --preserve-permissions --file /.carried.tar
)
