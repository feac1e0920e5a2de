# shellcheck shell=sh
# After lmod.sh. It does not look at the folder: a login must not wait for a silent file server.
case :${MODULEPATH:-}: in
  *:/home/shared/software/modules:*) ;;
  *) export MODULEPATH="/home/shared/software/modules${MODULEPATH:+:$MODULEPATH}" ;;
esac
